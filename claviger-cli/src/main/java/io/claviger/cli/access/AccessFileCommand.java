package io.claviger.cli.access;

import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ExitCodes;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.Option;
import io.claviger.cli.output.TerminalText;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.internal.text.TypoSuggester;
import io.claviger.server.access.AccessPatternLinter;
import io.claviger.server.access.Identity;
import io.claviger.server.access.Permission;
import io.claviger.tls.BadSecurityFileException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Base class of the commands for an access file. An invalid file ends them with status 2, as it ends a server. */
abstract class AccessFileCommand extends CliCommand {
    @Option(name = "--access-file", label = "FILE", description = "the file with the identities (required)")
    private Optional<Path> file = Optional.empty();

    AccessFileCommand(CliContext context) {
        super(context);
    }

    /** Runs the command and returns its exit status. */
    abstract int run(Path file) throws IOException, BadSecurityFileException;

    @Override
    protected final int run() {
        Path path = file.orElseThrow(
                () -> new BadOptionException("no file. Add --access-file FILE, or set CLAVIGER_ACCESS_FILE"));
        try {
            return run(path);
        } catch (IOException failed) {
            printNotice("cannot change " + path + ": " + reason(failed) + ". The file is as it was");
            return NOTHING;
        } catch (BadSecurityFileException bad) {
            printNotice(String.valueOf(bad.getMessage()));
            return ExitCodes.USAGE;
        }
    }

    /** Describes a failure without the name of the file, which may be a temporary one. */
    private static String reason(IOException failed) {
        if (failed instanceof AccessDeniedException) {
            return "permission denied. The file and its directory must be writable";
        }
        if (failed instanceof NoSuchFileException) {
            return "no such file or directory";
        }
        return String.valueOf(failed instanceof FileSystemException named ? named.getReason() : failed.getMessage());
    }

    /** Prints a line on standard error. */
    final void printNotice(String line) {
        printError(TerminalText.of(line));
    }

    /** Warns of each pattern that will probably not match the intended names. */
    final void warnOfPatterns(Identity identity) {
        for (Permission permission : identity.permissions()) {
            String line = permission.line() == 0 ? "" : "line " + permission.line() + ": ";
            AccessPatternLinter.of(permission.pattern())
                    .ifPresent(mistake -> printNotice("WARNING: " + line + mistake));
        }
    }

    /** Returns the message for an identity that does not exist. */
    static String unknownIdentityMessage(String name, Path path, List<Identity> known) {
        return path + " has no identity " + StrayCharacters.quoted(name) + "."
                + TypoSuggester.didYouMean(known.stream().map(Identity::name).toList(), name);
    }

    /** Returns a value that was read from the command line, or ends the command with a usage error. */
    static <T> T valid(Supplier<T> value) {
        try {
            return value.get();
        } catch (IllegalArgumentException invalid) {
            throw new BadOptionException(String.valueOf(invalid.getMessage()));
        }
    }
}
