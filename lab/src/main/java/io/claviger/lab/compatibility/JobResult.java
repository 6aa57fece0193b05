package io.claviger.lab.compatibility;

import io.claviger.LockClient;

/**
 * Runs a one-time job whose task returns a text, and prints the job's result. The arguments are the URL, the name, the key
 * and the text. This is not a call of {@link FixtureClient}, which must compile with releases that have no such jobs.
 */
public final class JobResult {
    private JobResult() {}

    /** Prints the text, or the result of an earlier success. */
    public static void main(String[] args) throws InterruptedException {
        try (LockClient client = LockClient.connect(args[0])) {
            System.out.println(
                    client.once(args[1], args[2]).call(attempt -> args[3]).orElse(""));
        }
    }
}
