package io.claviger.cli.access;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.CommandLineOnly;
import io.claviger.cli.options.Option;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.server.access.AccessFileEditor;
import io.claviger.server.access.AccessRules;
import io.claviger.server.access.Identity;
import io.claviger.server.access.Identity.Credentials;
import io.claviger.tls.BadSecurityFileException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * {@code claviger access add}: adds an identity, or extends an existing one. Only a new password goes to standard
 * output.
 */
@CommandDefinition(
        name = "add",
        header = {
            "Add an identity and print its password, or add to an identity.",
            "",
            "  claviger access add ci --allow 'ci/*=lock' >ci.password    a new identity",
            "  claviger access add ci --allow 'config/*=read'             one more pattern",
            "  claviger access add ci --new-password >new.password        a second password",
            ""
        },
        usage = "claviger access add [options] IDENTITY",
        footer = {
            "A PATTERN is a name, or a prefix and *. ROLES are lock, read, write and admin.",
            "A new identity gets a password, unless it has a certificate or a user.",
            "Exit status: 0 added, 1 nothing added, 2 wrong option or file."
        })
@CommandLineOnly
final class AccessAddCommand extends AccessFileCommand {
    private static final int PASSWORD_BYTES = 32;

    @Argument(label = "IDENTITY")
    private String name = "";

    @Option(name = "--allow", label = "PATTERN=ROLES", description = "give roles for names; can be repeated")
    private List<String> allow = List.of();

    @Option(name = "--limit", label = "LIMIT=AMOUNT", description = "sessions=200, claims=10000, record-bytes=16MiB")
    private List<String> limits = List.of();

    @Option(name = "--certificate", label = "NAME", description = "a name in a client certificate")
    private List<String> certificates = List.of();

    @Option(name = "--user", label = "NAME", description = "a user of the Unix socket")
    private List<String> users = List.of();

    @Option(name = "--new-password", description = "print one more password; the others stay valid")
    private boolean newPassword;

    AccessAddCommand(CliContext context) {
        super(context);
    }

    @Override
    int run(Path file) throws IOException, BadSecurityFileException {
        // Checks the options before the file is created.
        Identity requested = valid(() -> identity(List.of()));
        PasswordOutput output = new PasswordOutput(context.out());
        if (output.is(file)) {
            throw new BadOptionException("standard output is the access file. Redirect it to " + name + ".password");
        }
        try (AtomicFileReplacer locked = AtomicFileReplacer.open(file, true)) {
            AccessFileEditor editor = new AccessFileEditor(file, locked.read(AccessRules.MAX_BYTES + 1));
            boolean isNew = editor.identity(name).isEmpty();
            if (isNew && allow.isEmpty()) {
                throw new BadOptionException(unknownIdentityMessage(name, file, editor.identities())
                        + " A new identity needs a role, as in --allow '" + name + "/*=lock'");
            }
            requireUnused(editor.identities());
            boolean hasOtherCredentials = name.equals(Identity.SHARED) || !certificates.isEmpty() || !users.isEmpty();
            if (newPassword || (isNew && !hasOtherCredentials)) {
                addWithPassword(locked, editor, output);
                printNotice(report(file, isNew)
                        + (isNew
                                ? ". The password is printed only this once"
                                : ". When all clients have the new password: claviger access remove " + name
                                        + " --old-passwords"));
                output.warning().ifPresent(this::printNotice);
            } else if (editor.add(requested)) {
                locked.prepare(editor.content());
                locked.commit();
                printNotice(report(file, isNew) + ", without a new password");
                if (!isNew) {
                    output.emptyFile().ifPresent(this::warnOfTruncatedFile);
                }
            } else {
                printNotice(name + " exists already, and nothing was added. For another password, add --new-password");
                output.emptyFile().ifPresent(this::warnOfTruncatedFile);
                return NOTHING;
            }
        }
        warnOfPatterns(requested);
        return 0;
    }

    /** The file gets the password only if it is printed, and it is printed only if the file fits on the disk. */
    private void addWithPassword(AtomicFileReplacer locked, AccessFileEditor editor, PasswordOutput output)
            throws IOException, BadSecurityFileException {
        String password = randomPassword();
        editor.add(identity(List.of(AccessRules.hash(password))));
        locked.prepare(editor.content());
        output.print(password);
        try {
            locked.commit();
        } catch (IOException failed) {
            printNotice("the printed password is not valid");
            throw failed;
        }
    }

    private void requireUnused(List<Identity> identities) {
        for (Identity other : identities) {
            Credentials has = other.credentials();
            Optional<String> taken = Stream.concat(
                            certificates.stream().filter(has.certificates()::contains),
                            users.stream().filter(has.users()::contains))
                    .findFirst();
            if (taken.isPresent() && !other.name().equals(name)) {
                throw new BadOptionException(StrayCharacters.quoted(taken.get()) + " belongs to " + other.name()
                        + ". Remove it there first, with: claviger access remove");
            }
        }
    }

    private String report(Path file, boolean isNew) {
        return (isNew ? "added " + name + " to " : "changed " + name + " in ") + file;
    }

    /** The shell empties the file of a redirection before this command starts. */
    private void warnOfTruncatedFile(Path output) {
        printNotice(
                "WARNING: " + output + " is empty now. If it had the password, restore it from a copy, or repeat the"
                        + " command with --new-password. The access file has only the hash");
    }

    /** Hexadecimal digits need no escape in any protocol, URL or shell. */
    private static String randomPassword() {
        byte[] bytes = new byte[PASSWORD_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    private Identity identity(List<String> passwords) {
        Credentials credentials = new Credentials(
                passwords,
                IdentityOptionParser.names("certificate", certificates),
                IdentityOptionParser.names("user", users));
        return new Identity(
                name, credentials, IdentityOptionParser.permissions(allow), IdentityOptionParser.limits(limits));
    }
}
