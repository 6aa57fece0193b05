package io.claviger.lab.bench.client;

import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.Load;
import io.claviger.lab.MeasurementWindow;
import io.claviger.lab.NameValueArguments;
import io.claviger.lab.bench.client.LockServiceAdapter.ThreadLock;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.RandomAccessFile;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel.MapMode;
import java.nio.charset.StandardCharsets;

/**
 * One of several processes that take the same lock without pause. A mapped file shows which process held the lock
 * before, and whether another process still holds it. Each line of the standard input has the length of a measurement
 * in ms, whose result is printed as a line of JSON.
 */
public final class ProcessHandOvers {
    private static final String USAGE = "ProcessHandOvers service=claviger|registry at=URL file=FILE";
    private static final long SETTLE_MILLIS = 200;
    private static final VarHandle LONGS = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

    private ProcessHandOvers() {}

    /** Runs the measurements. The exit status is 1 if two processes held the lock at once, and 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("ProcessHandOvers", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            String name = given.text("service");
            String address = given.text("at");
            String file = given.text("file");
            given.finish();
            return () -> runMeasurements(name, address, file);
        });
    }

    private static boolean runMeasurements(String name, String address, String file)
            throws IOException, InterruptedException {
        try (LockServiceAdapter service = LockServiceAdapter.open(name, address);
                ThreadLock lock = service.open("one");
                RandomAccessFile shared = new RandomAccessFile(file, "rw")) {
            ByteBuffer holder = shared.getChannel().map(MapMode.READ_WRITE, 0, Long.BYTES);
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                MeasurementWindow window = MeasurementWindow.after(SETTLE_MILLIS, Long.parseLong(line));
                System.out.println(measure(lock, holder, window).put("service", name));
            }
        }
        return true;
    }

    /** The file has the id of the process that holds the lock, or the negated id of the last holder. */
    private static BenchmarkResult measure(ThreadLock lock, ByteBuffer holder, MeasurementWindow window)
            throws InterruptedException {
        long me = ProcessHandle.current().pid();
        long cycles = 0;
        long handOvers = 0;
        while (!window.hasEnded(System.nanoTime())) {
            lock.acquire();
            long before = (long) LONGS.getAndSet(holder, 0, me);
            if (window.contains(System.nanoTime())) {
                cycles++;
                handOvers += before == -me ? 0 : 1;
            }
            if (before > 0 || (long) LONGS.getAndSet(holder, 0, -me) != me) {
                throw new IllegalStateException("two processes held the lock at once");
            }
            lock.release();
        }
        return new BenchmarkResult()
                .put("cycles_per_s", cycles / window.seconds())
                .put("hand_overs_per_s", handOvers / window.seconds());
    }
}
