package io.claviger.cli.command;

import io.claviger.ClavigerException;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.Terminal;
import io.claviger.cli.output.TerminalText;
import io.claviger.internal.text.SecretMasker;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Base class of all commands. If the server cannot be reached or refuses the request, a command prints one line and ends
 * with status 125.
 */
public abstract class CliCommand implements Callable<Integer> {
    /** The exit status if a command had nothing to act on, or could not do its work. */
    protected static final int NOTHING = 1;

    protected final CliContext context;

    @SuppressWarnings("NullAway.Init") // CommandSpecFactory sets this field.
    protected CommandSpec spec;

    protected CliCommand(CliContext context) {
        this.context = context;
    }

    /** Runs the command and returns its exit status. */
    protected abstract int run() throws InterruptedException;

    @Override
    public final Integer call() throws InterruptedException {
        try {
            int status = run();
            out().flush();
            return status;
        } catch (TablePrinter.OutputClosedException e) {
            return 0;
        } catch (ClavigerException e) {
            printError(TerminalText.of(e.getMessage() + context.hintFor(e)));
            return ExitCodes.NO_SERVER;
        }
    }

    /** Returns the full name of the command, such as {@code claviger run}. */
    protected final String name() {
        return spec.qualifiedName();
    }

    protected final PrintWriter out() {
        return spec.commandLine().getOut();
    }

    protected final PrintWriter err() {
        return spec.commandLine().getErr();
    }

    /** Prints the command's name and a line on standard error. */
    protected final void printError(String line) {
        out().flush();
        err().println(name() + ": " + SecretMasker.hideKeys(line));
        err().flush();
    }

    /**
     * Describes a problem with a file. Java's file exceptions have only the file's name as their message, and the reason
     * as their class.
     */
    protected static String problem(IOException failed) {
        String message = String.valueOf(failed.getMessage());
        if (failed instanceof NoSuchFileException) {
            return message + ": no such file or directory";
        }
        if (failed instanceof FileAlreadyExistsException) {
            return message + " exists already";
        }
        return failed instanceof AccessDeniedException ? message + ": permission denied" : message;
    }

    /** Returns the number of columns of the terminal, or {@link TablePrinter#UNLIMITED} if there is no terminal. */
    protected final int columns() {
        return Terminal.columns(context.environment());
    }
}
