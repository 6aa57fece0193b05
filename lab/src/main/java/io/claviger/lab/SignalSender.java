package io.claviger.lab;

import java.io.IOException;

/** Sends signals to processes. */
public final class SignalSender {
    private SignalSender() {}

    /** Sends a signal, such as {@code STOP}. */
    public static void send(String signal, Process process) throws IOException, InterruptedException {
        int status = new ProcessBuilder("kill", "-" + signal, Long.toString(process.pid()))
                .inheritIO()
                .start()
                .waitFor();
        if (status != 0) {
            throw new IOException("kill -" + signal + " failed");
        }
    }
}
