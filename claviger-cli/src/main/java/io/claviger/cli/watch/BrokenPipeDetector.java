package io.claviger.cli.watch;

import io.claviger.cli.command.CliContext;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the reader of standard output has closed it, as in {@code claviger watch | grep -q}. Java learns that
 * only at its next write, which a quiet watch never makes. So a child process waits in {@code select}, as {@code tail
 * -f} does.
 */
final class BrokenPipeDetector implements AutoCloseable {
    private static final int READER_CLOSED = 3;

    /** A pipe without a reader counts as readable. Standard input ends with this JVM. */
    private static final String SCRIPT = "-p STDOUT or exit; vec($all, 0, 1) = vec($all, 1, 1) = 1;"
            + " 1 while select($ready = $all, undef, undef, undef) < 0; exit(vec($ready, 1, 1) ? " + READER_CLOSED
            + " : 0)";

    private final @Nullable Process child;

    private BrokenPipeDetector(@Nullable Process child) {
        this.child = child;
    }

    /** Runs an action when the reader has closed the output. Without Perl, it never runs. */
    static BrokenPipeDetector whenClosed(CliContext context, Runnable action) {
        String perl = context.environment().getOrDefault("CLAVIGER_PERL", "");
        ProcessBuilder builder = new ProcessBuilder(perl.isEmpty() ? "perl" : perl, "-e", SCRIPT)
                .redirectOutput(Redirect.INHERIT)
                .redirectError(Redirect.DISCARD);
        builder.environment().clear();
        try {
            if (!(context.out() instanceof FileOutputStream file && file.getFD().equals(FileDescriptor.out))) {
                return new BrokenPipeDetector(null);
            }
            Process child = builder.start();
            var unused = child.onExit().thenRun(() -> {
                if (child.exitValue() == READER_CLOSED) {
                    action.run();
                }
            });
            return new BrokenPipeDetector(child);
        } catch (IOException noPerl) {
            // The next write still notices it.
            return new BrokenPipeDetector(null);
        }
    }

    @Override
    public void close() {
        if (child != null) {
            child.destroy();
        }
    }
}
