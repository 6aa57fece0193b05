package io.claviger.cli.access;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.output.LibraryLogSilencer;
import io.claviger.cli.output.TerminalText;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.AccessRules;
import io.claviger.server.access.Caller;
import io.claviger.server.access.Identity;
import io.claviger.server.access.Permission;
import io.claviger.server.access.ReloadingAccessFile;
import io.claviger.server.gate.Operation;
import io.claviger.tls.BadSecurityFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** {@code claviger access check}: reports whether an identity has a role for a name. It decides as the server does. */
@CommandDefinition(
        name = "check",
        header = {
            "Say whether an identity has a role for a name, and which line gives it.",
            "",
            "  claviger access check ci lock ci/deploy    may it take this lock?",
            "  claviger access check ci read '*'          may it see status and metrics?",
            ""
        },
        usage = "claviger access check [options] IDENTITY ROLE NAME",
        footer = {"ROLE is lock, read, write or admin.", "Exit status: 0 allowed, 1 refused, 2 wrong argument or file."
        })
final class AccessCheckCommand extends AccessFileCommand {
    @Argument(label = "IDENTITY")
    private String identityName = "";

    @Argument(label = "ROLE", index = 1)
    private String role = "";

    @Argument(label = "NAME", index = 2)
    private String name = "";

    AccessCheckCommand(CliContext context) {
        super(context);
    }

    @Override
    int run(Path file) throws BadSecurityFileException {
        Operation operation = operationFor(valid(() -> Permission.role(role)));
        LibraryLogSilencer.install();
        ReloadingAccessFile access = ReloadingAccessFile.open(file, true);
        AccessRules rules = access.rules();
        Identity identity = identityName.equals(Identity.SHARED)
                ? rules.shared()
                : rules.byName(identityName)
                        .orElseThrow(() ->
                                new BadOptionException(unknownIdentityMessage(identityName, file, rules.identities())
                                        + " To list them: claviger access ls"));
        // Roles only add up, so one permission alone must be enough.
        for (Permission permission : identity.permissions()) {
            Identity reduced =
                    new Identity(identity.name(), identity.credentials(), List.of(permission), identity.limits());
            if (operation.isAllowed(caller(access, reduced), name)) {
                print(
                        permission.line() == 0
                                ? "allowed, because " + file + " has no entry for the shared password"
                                : "allowed by '" + permission.pattern() + "' in " + file + ", line "
                                        + permission.line());
                return 0;
            }
        }
        print("refused: " + operation.denial(caller(access, identity), name));
        warnOfPatterns(identity);
        return NOTHING;
    }

    private Operation operationFor(AccessRole requested) {
        return switch (requested) {
            case LOCK -> Operation.LOCK;
            case READ -> JobAndPoolNames.ofItemLock(name).isPresent() ? Operation.READ_HISTORY : Operation.READ_RECORD;
            case WRITE -> Operation.WRITE_RECORD;
            case ADMIN -> Operation.UNLOCK;
        };
    }

    private static Caller caller(ReloadingAccessFile access, Identity identity) {
        return Caller.of(access, rules -> Optional.of(identity)).orElseThrow();
    }

    private void print(String line) {
        out().println(TerminalText.of(line));
    }
}
