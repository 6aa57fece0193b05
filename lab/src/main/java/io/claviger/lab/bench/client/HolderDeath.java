package io.claviger.lab.bench.client;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.HolderOptions;
import io.claviger.lab.Load;
import io.claviger.lab.MortalHolder;
import io.claviger.lab.NameValueArguments;
import io.claviger.lab.SignalSender;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures how long a waiter waits for a lock after the holder's process was killed or stopped.
 *
 * <p>{@code how=kill} sends SIGKILL, for holders whose session ends with their connection. {@code how=stop} sends SIGSTOP, for holders with
 * a lease. After the waiter has the lock, the stopped holder continues. It must notice the loss before it acts.
 */
public final class HolderDeath {
    private static final String USAGE =
            "HolderDeath how=kill|stop at=URI holder-at=URI [lease=0 (ms)] [times=10] [out=FILE]";
    private static final long TIMEOUT_SECONDS = 60;

    /** Long enough for a few renewals, and not a multiple of their interval. */
    private static final long HOLD_MILLIS = 1_300;

    private static final Pattern VERDICT =
            Pattern.compile("lost returned_after_pause=(\\d+) told_before=(\\w+) told=(\\w+) reason=(\\w+)");

    private final String how;
    private final HolderOptions holder;
    private final String out;

    private HolderDeath(String how, HolderOptions holder, String out) {
        this.how = how;
        this.holder = holder;
        this.out = out;
    }

    /** Runs the experiments. The exit status is 1 if a resumed holder believed that it still held the lock, and 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("HolderDeath", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            String how = how(given.text("how"));
            String at = given.text("at");
            HolderOptions holder =
                    new HolderOptions(given.text("holder-at"), "mortal", given.number("lease", 0, 0, 3_600_000));
            long times = given.number("times", 10, 1, 10_000);
            HolderDeath death = new HolderDeath(how, holder, given.text("out", ""));
            given.finish();
            return () -> death.repeat(at, times);
        });
    }

    private static String how(String text) {
        if (!text.equals("kill") && !text.equals("stop")) {
            throw new IllegalArgumentException("how is kill or stop, not '" + text + "'");
        }
        return text;
    }

    private boolean repeat(String at, long times)
            throws IOException, InterruptedException, ExecutionException, TimeoutException {
        try (LockClient client = LockClient.connect(at)) {
            client.lock(holder.name()).acquire().release();
            boolean passed = true;
            for (long i = 0; i < times; i++) {
                passed &= once(client);
            }
            return passed;
        }
    }

    private boolean once(LockClient client)
            throws IOException, InterruptedException, ExecutionException, TimeoutException {
        Process process = new ProcessBuilder(holder.command())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (BufferedReader output =
                new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            expect(output, MortalHolder.HELD);
            CompletableFuture<Lease> waiting = client.lock(holder.name()).acquireAsync();
            TimeUnit.MILLISECONDS.sleep(HOLD_MILLIS);
            if (waiting.isDone()) {
                throw new IllegalStateException("the waiter has a name that is held");
            }
            long from = System.nanoTime();
            signal(process);
            Lease lease = waiting.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            BenchmarkResult line = new BenchmarkResult()
                    .put("how", how)
                    .put("lease_ms", holder.leaseMillis())
                    .put("granted_after_ms", (System.nanoTime() - from) / 1e6);
            boolean passed = how.equals("kill") || resume(process, output, line);
            lease.release();
            line.print(out);
            return passed;
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    /** Resumes the stopped process, which has lost the lock by now, and reads its report. */
    private static boolean resume(Process process, BufferedReader output, BenchmarkResult line)
            throws IOException, InterruptedException {
        SignalSender.send("CONT", process);
        Matcher verdict = VERDICT.matcher(expect(output, MortalHolder.LOST));
        if (!verdict.matches()) {
            throw new IOException("the holder's last line is not understood");
        }
        line.put("returned_after_pause", Long.parseLong(verdict.group(1)))
                .put("told_before_checkpoint", verdict.group(2))
                .put("told", verdict.group(3))
                .put("reason", verdict.group(4));
        return verdict.group(1).equals("0") && verdict.group(3).equals("true");
    }

    private void signal(Process process) throws IOException, InterruptedException {
        if (how.equals("kill")) {
            process.destroyForcibly();
        } else {
            SignalSender.send("STOP", process);
        }
    }

    private static String expect(BufferedReader output, String word) throws IOException {
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(word + " ")) {
                return line;
            }
        }
        throw new IOException("the holder ended before it said '" + word + "'");
    }
}
