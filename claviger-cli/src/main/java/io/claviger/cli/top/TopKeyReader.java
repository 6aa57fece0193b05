package io.claviger.cli.top;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.function.IntConsumer;

/** Reads keys from the terminal. A key is its character, or one of the constants. */
final class TopKeyReader {
    static final int ENTER = '\n';
    static final int ESCAPE = 0x1b;
    static final int DELETE = 0x7f;
    static final int UP = -2;
    static final int DOWN = -3;

    /** A key without a meaning. */
    private static final int OTHER = -4;

    private static final String TTY = "/dev/tty";

    private TopKeyReader() {}

    /** Reads keys in a thread of its own until the process ends. */
    static void read(IntConsumer keys) {
        Thread reader = new Thread(
                () -> {
                    try (Reader tty = new InputStreamReader(new FileInputStream(TTY), StandardCharsets.UTF_8)) {
                        for (int c = tty.read(); c >= 0; c = tty.read()) {
                            keys.accept(c == ESCAPE && tty.ready() ? sequence(tty) : c);
                        }
                    } catch (IOException e) {
                        // Without keys, Ctrl-C still ends the command.
                    }
                },
                "keys");
        reader.setDaemon(true);
        reader.start();
    }

    /** Reads the rest of an escape sequence, which ends with a letter or a tilde. */
    private static int sequence(Reader tty) throws IOException {
        tty.read();
        int c = tty.read();
        while (c >= 0 && c < '@') {
            c = tty.read();
        }
        return c == 'A' ? UP : c == 'B' ? DOWN : OTHER;
    }
}
