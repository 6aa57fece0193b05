package io.claviger.lab.interop;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Lets a test suite in another language control a Java client. Each request is a line of JSON on standard input. Each answer is a line on
 * standard output, with the same {@code id}. Requests run concurrently. Only {@code open} finishes before the next line is read, because
 * that line may use the opened client. The program returns when the input ends. The client decides whether the process ends then.
 */
final class DriverLines {
    private final Program program;
    private final ExecutorService requests = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        return thread;
    });

    private DriverLines(Program program) {
        this.program = program;
    }

    /** The controlled program. */
    interface Program {
        /** Runs a request. <b>Blocks</b> until it is done. */
        JsonObject run(JsonObject ask) throws InterruptedException, IOException;

        /** Returns the description of a failure for the test suite. */
        JsonObject describe(Exception failed);
    }

    /** Handles requests from standard input until its end. */
    static void serve(Program program) throws IOException {
        DriverLines driver = new DriverLines(program);
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            JsonObject ask = JsonParser.parseString(line).getAsJsonObject();
            if (ask.get("do").getAsString().equals("open")) {
                driver.answer(ask);
            } else {
                driver.requests.execute(() -> driver.answer(ask));
            }
        }
    }

    private void answer(JsonObject ask) {
        JsonObject answer;
        try {
            answer = program.run(ask);
        } catch (InterruptedException | IOException | RuntimeException failed) {
            answer = program.describe(failed);
        }
        tell(ask, answer);
    }

    /** Prints an answer. A request may have several answers. */
    static void tell(JsonObject ask, JsonObject answer) {
        answer.add("id", ask.get("id"));
        // A single call, so that answers of different threads do not mix.
        System.out.println(answer);
    }
}
