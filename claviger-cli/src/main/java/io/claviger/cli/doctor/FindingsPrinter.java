package io.claviger.cli.doctor;

import io.claviger.cli.output.TerminalText;
import io.claviger.internal.text.SecretMasker;
import io.claviger.tls.BadSecurityFileException;
import java.io.PrintWriter;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Prints the result of each check, and counts the faults. */
final class FindingsPrinter {
    private static final String OK = "ok     ";
    private static final String FAULT = "FAULT  ";
    private static final String WARNING = "warn   ";
    private static final String SKIPPED = "skip   ";
    private static final String INDENT = " ".repeat(FAULT.length());

    private final PrintWriter out;
    private final int columns;
    private final Set<String> faults = new HashSet<>();

    /** @param columns the width of the lines */
    FindingsPrinter(PrintWriter out, int columns) {
        this.out = out;
        this.columns = columns;
    }

    void ok(String text) {
        print(OK, text);
    }

    /** Prints a finding that does not change the exit status. */
    void warning(String text) {
        print(WARNING, text);
    }

    void skipped(String text) {
        print(SKIPPED, text);
    }

    /**
     * Prints a fault, unless another check has found it too.
     *
     * @param text the fault, and what to do about it
     */
    void fault(String text) {
        if (faults.add(text)) {
            print(FAULT, text);
        }
    }

    /** Prints the fault of a file with which the server would not start. */
    void unusable(BadSecurityFileException file) {
        fault(file.getMessage() + ". Correct the file, or its name in the configuration.");
    }

    int faults() {
        return faults.size();
    }

    private void print(String result, String text) {
        List<String> lines = TerminalText.wrap(TerminalText.of(SecretMasker.hideAll(text)), columns - INDENT.length());
        out.println(result + String.join(System.lineSeparator() + INDENT, lines));
        out.flush();
    }
}
