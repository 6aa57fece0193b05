package io.claviger.cli.argparse;

import java.io.PrintStream;

/**
 * Thrown if the command line is wrong, or asks for the help text. The message is the text for the user, without a line
 * end.
 */
public final class UsageException extends RuntimeException {
    private static final int USAGE_ERROR = 2;

    private final boolean help;

    private UsageException(String text, boolean help) {
        super(text, null, false, false);
        this.help = help;
    }

    /** Creates the exception for the help text. The text goes to standard output, and the status is 0. */
    static UsageException help(String text) {
        return new UsageException(text, true);
    }

    /** Creates the exception for a wrong command line. The text goes to standard error, and the status is 2. */
    public static UsageException error(String text) {
        return new UsageException(text, false);
    }

    /**
     * Prints the text on the right stream.
     *
     * @return the exit status: 0 after help, 2 after an error
     */
    public int report(PrintStream out, PrintStream err) {
        PrintStream stream = help ? out : err;
        stream.println(getMessage());
        stream.flush();
        return help ? 0 : USAGE_ERROR;
    }
}
