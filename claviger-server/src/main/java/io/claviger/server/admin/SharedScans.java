package io.claviger.server.admin;

import io.claviger.engine.LockMachine;
import io.claviger.server.access.Caller;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/**
 * Runs the scans of records behind the console and the metrics, within limits of memory and CPU time. Thread-safe; never
 * blocks.
 *
 * <ul>
 *   <li>Requests for the same scan share one <i>pass</i> over the records, if their callers see the same records. A request
 *       also joins a pass that has begun, so its answer can be as old as that pass.
 *   <li>The memory is divided among a few passes. Further ones wait, and an identity leaves one place to the others.
 *   <li>Each pass has a thread, but they take turns at each query. So they use one core, a short scan overtakes a long one,
 *       and the engine has a pause after each step.
 *   <li>A pass ends at its next query when no request waits for it.
 * </ul>
 */
final class SharedScans {
    /** How many requests of one identity may wait. */
    static final int MAX_WAITING = 256;

    /** How many passes run at a time, if the memory allows that. */
    static final int MAX_PASSES = 4;

    /** The least memory of a pass. */
    static final int PASS_BYTES = 1 << 20;

    /** How often a pass that waits for the engine looks whether it is still needed. */
    private static final long LOOK_MILLIS = 200;

    /** A search among the records. Equal scans share a pass. */
    interface Scan {
        /** Reads the records, and returns the answer for each number of a page. That function may read them too. */
        IntFunction<Object> run(RecordScan records);
    }

    /** Runs a function on the engine's thread. */
    interface Queries {
        <T> CompletionStage<T> query(Function<LockMachine, T> question);
    }

    private record Request(int page, CompletableFuture<Object> answer) {}

    private enum Stage {
        WAITING,
        SCANNING,
        ANSWERING,
        ENDING
    }

    /** Its fields are guarded by the enclosing object. */
    private static final class Pass {
        final Caller reader;
        final Scan scan;
        final List<Request> requests = new ArrayList<>();
        Stage stage = Stage.WAITING;

        Pass(Caller reader, Scan scan) {
            this.reader = reader;
            this.scan = scan;
        }

        /** A pass that answers takes no further pages, or steady requests would keep its result forever. */
        boolean serves(int page) {
            return switch (stage) {
                case WAITING, SCANNING -> true;
                case ANSWERING -> requests.stream().anyMatch(request -> request.page() == page);
                case ENDING -> false;
            };
        }
    }

    private final Queries queries;
    private final int places;
    private final long passBytes;
    private final Semaphore turn = new Semaphore(1, true);

    /** In the order of their arrival. Guarded by this. */
    private final List<Pass> passes = new ArrayList<>();

    /** @param maxBytes the memory of all passes together */
    SharedScans(Queries queries, long maxBytes) {
        this.queries = queries;
        this.places = (int) Math.max(1, Math.min(MAX_PASSES, maxBytes / PASS_BYTES));
        this.passBytes = maxBytes / places;
    }

    /**
     * Returns a page of a scan's result. A caller that stops waiting completes the future itself, as by a timeout.
     *
     * @return fails with a {@link RejectedExecutionException} if too many requests of the identity are waiting
     */
    synchronized CompletableFuture<Object> ask(Caller caller, Scan scan, int page) {
        Caller reader = caller.maySeeServer() ? Caller.UNRESTRICTED : caller;
        passes.forEach(SharedScans::dropEnded);
        passes.removeIf(pass -> pass.stage == Stage.WAITING && pass.requests.isEmpty());
        List<Pass> own =
                passes.stream().filter(pass -> pass.reader.isSameAs(reader)).toList();
        if (own.stream().mapToInt(pass -> pass.requests.size()).sum() >= MAX_WAITING) {
            return CompletableFuture.failedFuture(new RejectedExecutionException("too many searches are waiting"));
        }
        Pass shared = own.stream()
                .filter(pass -> pass.scan.equals(scan) && pass.serves(page))
                .findFirst()
                .orElse(null);
        if (shared == null) {
            shared = new Pass(reader, scan);
            passes.add(shared);
        }
        Request request = new Request(page, new CompletableFuture<>());
        shared.requests.add(request);
        startWaiting();
        return request.answer();
    }

    /** Runs a scan of all records that takes its turns, but needs no place. The caller starts one at a time. */
    <T> CompletableFuture<T> runBeside(Function<RecordScan, T> scan, Duration timeLimit) {
        long end = System.nanoTime() + timeLimit.toNanos();
        RecordScan records = records(Caller.UNRESTRICTED, () -> end - System.nanoTime() > 0);
        return CompletableFuture.supplyAsync(() -> scan.apply(records), this::startThread);
    }

    private void startWaiting() {
        for (Pass pass : passes) {
            int ownPlaces = pass.reader.isNamed() ? Math.max(1, places - 1) : places;
            if (pass.stage == Stage.WAITING
                    && running(any -> true) < places
                    && running(other -> other.reader.isSameAs(pass.reader)) < ownPlaces) {
                pass.stage = Stage.SCANNING;
                startThread(() -> run(pass));
            }
        }
    }

    private long running(Predicate<Pass> counted) {
        return passes.stream()
                .filter(pass -> pass.stage != Stage.WAITING && counted.test(pass))
                .count();
    }

    private void startThread(Runnable task) {
        Thread thread = new Thread(
                () -> {
                    turn.acquireUninterruptibly();
                    try {
                        task.run();
                    } finally {
                        turn.release();
                    }
                },
                "claviger-scan");
        thread.setDaemon(true);
        thread.start();
    }

    private void run(Pass pass) {
        try {
            IntFunction<Object> pages = pass.scan.run(records(pass.reader, () -> isNeeded(pass)));
            for (OptionalInt next = nextPage(pass); next.isPresent(); next = nextPage(pass)) {
                int page = next.getAsInt();
                Object answer = pages.apply(page);
                take(pass, request -> request.page() == page)
                        .forEach(request -> request.answer().complete(answer));
            }
        } catch (RuntimeException failure) {
            end(pass).forEach(request -> request.answer().completeExceptionally(failure));
        } finally {
            end(pass);
        }
    }

    private synchronized OptionalInt nextPage(Pass pass) {
        pass.stage = Stage.ANSWERING;
        dropEnded(pass);
        return pass.requests.stream().mapToInt(Request::page).min();
    }

    private synchronized boolean isNeeded(Pass pass) {
        dropEnded(pass);
        if (pass.requests.isEmpty()) {
            pass.stage = Stage.ENDING;
        }
        return pass.stage != Stage.ENDING;
    }

    private static void dropEnded(Pass pass) {
        pass.requests.removeIf(request -> request.answer().isDone());
    }

    private synchronized List<Request> take(Pass pass, Predicate<Request> answered) {
        List<Request> taken = pass.requests.stream().filter(answered).toList();
        pass.requests.removeIf(answered);
        return taken;
    }

    /** Frees the place of a pass, and returns the requests that it has not answered. */
    private synchronized List<Request> end(Pass pass) {
        passes.remove(pass);
        startWaiting();
        return take(pass, any -> true);
    }

    private RecordScan records(Caller reader, BooleanSupplier isNeeded) {
        RecordScan.Engine engine = new RecordScan.Engine() {
            @Override
            public <T> T query(Function<LockMachine, T> question) {
                turn.release();
                turn.acquireUninterruptibly();
                require(isNeeded);
                CompletableFuture<T> answer = queries.query(question).toCompletableFuture();
                while (true) {
                    try {
                        return answer.get(LOOK_MILLIS, TimeUnit.MILLISECONDS);
                    } catch (TimeoutException slow) {
                        require(isNeeded);
                    } catch (ExecutionException failed) {
                        throw new CompletionException(failed.getCause());
                    } catch (InterruptedException interrupted) {
                        Thread.currentThread().interrupt();
                        throw new CompletionException(interrupted);
                    }
                }
            }
        };
        return new RecordScan(engine, reader, passBytes);
    }

    private static void require(BooleanSupplier isNeeded) {
        if (!isNeeded.getAsBoolean()) {
            throw new CancellationException("no request waits for this scan");
        }
    }
}
