package io.claviger.cli.access;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.CommandLineOnly;
import io.claviger.cli.options.Option;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.internal.text.TypoSuggester;
import io.claviger.server.access.AccessFileEditor;
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.AccessRules;
import io.claviger.server.access.Identity;
import io.claviger.server.access.Identity.Credentials;
import io.claviger.server.access.Identity.Limits;
import io.claviger.server.access.Permission;
import io.claviger.tls.BadSecurityFileException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** {@code claviger access remove}: removes an identity, or parts of it. If one part is missing, it removes none. */
@CommandDefinition(
        name = "remove",
        header = {
            "Remove an identity, or some of its roles, credentials or limits.",
            "",
            "  claviger access remove ci                        the whole identity",
            "  claviger access remove ci --allow 'ci/*=write'   one role",
            "  claviger access remove ci --old-passwords        all but its newest password",
            ""
        },
        usage = "claviger access remove [options] IDENTITY",
        footer = "Exit status: 0 removed, 1 nothing removed, 2 wrong option or file.")
@CommandLineOnly
final class AccessRemoveCommand extends AccessFileCommand {
    @Argument(label = "IDENTITY")
    private String name = "";

    @Option(name = "--allow", label = "PATTERN=ROLES", description = "only these roles; can be repeated")
    private List<String> allow = List.of();

    @Option(name = "--pattern", label = "PATTERN", description = "only this pattern, with all its roles")
    private List<String> patterns = List.of();

    @Option(name = "--limit", label = "LIMIT", description = "only this limit, such as sessions")
    private List<String> limits = List.of();

    @Option(name = "--certificate", label = "NAME", description = "only this name of a client certificate")
    private List<String> certificates = List.of();

    @Option(name = "--user", label = "NAME", description = "only this user of the Unix socket")
    private List<String> users = List.of();

    @Option(name = "--old-passwords", description = "only the passwords before the newest one")
    private boolean oldPasswords;

    @Option(name = "--all-passwords", description = "only the passwords")
    private boolean allPasswords;

    /** Describes each part that is named but not there. */
    private final List<String> missing = new ArrayList<>();

    AccessRemoveCommand(CliContext context) {
        super(context);
    }

    @Override
    int run(Path file) throws IOException, BadSecurityFileException {
        // Reports a missing or invalid file as the other commands do.
        AccessRules.read(file, true);
        try (AtomicFileReplacer locked = AtomicFileReplacer.open(file, false)) {
            AccessFileEditor editor = new AccessFileEditor(file, locked.read(AccessRules.MAX_BYTES + 1));
            // Also with --old-passwords=false, a script does not intend to remove the whole identity.
            boolean isWhole = spec.commandLine().getParseResult().matchedOptions().stream()
                    .allMatch(option -> option.longestName().equals("--access-file"));
            if (isWhole && name.equals(Identity.SHARED)) {
                return disableShared(editor, locked, file);
            }
            Optional<Identity> identity = editor.identity(name);
            if (identity.isEmpty()) {
                printNotice(
                        unknownIdentityMessage(name, file, editor.identities()) + " To list them: claviger access ls");
                return NOTHING;
            }
            if (isWhole) {
                editor.remove(name);
            } else if (!removeParts(editor, identity.get())) {
                return NOTHING;
            }
            locked.prepare(editor.content());
            locked.commit();
            printNotice((isWhole ? "removed " + name + " from " : "changed " + name + " in ") + file);
            return 0;
        }
    }

    /** Leaves an empty entry, because the shared password is an administrator's unless the file mentions it. */
    private int disableShared(AccessFileEditor editor, AtomicFileReplacer locked, Path file)
            throws IOException, BadSecurityFileException {
        if (editor.identity(name).isPresent()) {
            editor.remove(name);
        }
        editor.add(new Identity(name, Credentials.NONE, List.of(), Limits.NONE));
        locked.prepare(editor.content());
        locked.commit();
        printNotice("removed all roles of " + name + " in " + file + ". Keep its empty entry while the server has"
                + " --password-file, because that password may otherwise do everything");
        return 0;
    }

    /** Returns false, and prints the reason, if nothing can be removed. */
    private boolean removeParts(AccessFileEditor editor, Identity identity) throws BadSecurityFileException {
        Identity parts =
                valid(() -> new Identity(name, credentials(identity), permissions(identity), limits(identity)));
        if (missing.isEmpty()) {
            byte[] before = editor.content();
            editor.remove(parts);
            if (!Arrays.equals(editor.content(), before)) {
                return true;
            }
            missing.add("the options name no part of " + name + ".");
        }
        printNotice(missing.get(0) + " Nothing was removed. To see what it has: claviger access ls");
        return false;
    }

    private Credentials credentials(Identity identity) {
        Credentials has = identity.credentials();
        int kept = allPasswords ? 0 : 1;
        List<String> passwords = List.of();
        if ((allPasswords || oldPasswords) && has.passwords().size() <= kept) {
            missing.add(name + " has no " + (allPasswords ? "password." : "old password."));
        } else if (allPasswords || oldPasswords) {
            passwords = has.passwords().subList(0, has.passwords().size() - kept);
        }
        return new Credentials(
                passwords,
                present("certificate", certificates, has.certificates()),
                present("user", users, has.users()));
    }

    private List<Permission> permissions(Identity identity) {
        Map<String, Permission> has = new LinkedHashMap<>();
        identity.permissions().forEach(permission -> has.put(permission.pattern(), permission));
        Map<String, Permission> toRemove = new LinkedHashMap<>();
        for (Permission named : IdentityOptionParser.permissions(allow)) {
            present("pattern", List.of(named.pattern()), has.keySet());
            Permission known = has.getOrDefault(named.pattern(), named);
            for (AccessRole role : named.roles()) {
                if (!known.roles().contains(role)) {
                    missing.add(name + " has no role " + role.word() + " for '" + named.pattern() + "'.");
                }
            }
            toRemove.put(named.pattern(), named);
        }
        present("pattern", patterns, has.keySet()).forEach(pattern -> toRemove.put(pattern, has.get(pattern)));
        return List.copyOf(toRemove.values());
    }

    private Limits limits(Identity identity) {
        Limits toRemove = Limits.NONE;
        for (String limit : present("limit", limits, identity.limits().byName().keySet())) {
            toRemove = toRemove.with(limit, "1");
        }
        return toRemove;
    }

    /** Returns the named parts that the identity has, and notes the others as missing. */
    private List<String> present(String kind, List<String> named, Collection<String> has) {
        named.stream()
                .filter(part -> !has.contains(part))
                .forEach(part -> missing.add(name + " has no " + kind + " " + StrayCharacters.quoted(part) + "."
                        + TypoSuggester.didYouMean(has, part)));
        return named.stream().filter(has::contains).distinct().toList();
    }
}
