package io.claviger.server.admin;

import static io.claviger.fixtures.server.Identities.identity;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.engine.LockMachine;
import io.claviger.server.access.Caller;
import io.claviger.server.access.ReloadingAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how scans share their work and their memory. There are two places. */
class RecordScanSchedulerTest {
    private final LockMachine machine = new LockMachine(1, 1);
    private final RecordScanScheduler scans = new RecordScanScheduler(this::query, 2L * RecordScanScheduler.PASS_BYTES);
    private final List<String> readers = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> lastRecord = new CompletableFuture<>();
    private ReloadingAccessFile access;

    @BeforeEach
    void open(@TempDir Path folder) throws Exception {
        String entries =
                identity("alpha", "alpha/*=lock") + identity("beta", "beta/*=lock") + identity("monitor", "*=read");
        access = ReloadingAccessFile.open(Files.writeString(folder.resolve("access.yaml"), entries), false);
    }

    @AfterEach
    void close() {
        lastRecord.complete(null);
    }

    private <T> CompletionStage<T> query(Function<LockMachine, T> question) {
        return CompletableFuture.completedFuture(question.apply(machine));
    }

    private Caller caller(String name) {
        return Caller.of(access, rules -> rules.byName(name)).orElseThrow();
    }

    /** Goes on until the future completes. Its pages are their numbers. */
    private record Until(CompletableFuture<?> end, List<String> readers, String name)
            implements RecordScanScheduler.Scan {
        @Override
        public IntFunction<Object> run(RecordScanner records) {
            readers.add(records.caller().name() + name);
            while (!end.isDone()) {
                records.engine().query(LockMachine::recordCount);
            }
            return page -> page;
        }
    }

    private RecordScanScheduler.Scan slow(String name) {
        return new Until(lastRecord, readers, name);
    }

    private RecordScanScheduler.Scan quick(String name) {
        return new Until(CompletableFuture.completedFuture(null), readers, name);
    }

    @Test
    void O27_requestsForAnyPageShareAPass_ifTheirCallersSeeTheSame() {
        List<CompletableFuture<Object>> pages = IntStream.rangeClosed(1, 16)
                .mapToObj(
                        page -> scans.submit(page % 2 == 0 ? caller("monitor") : Caller.UNRESTRICTED, slow("/"), page))
                .toList();
        CompletableFuture<Object> ofTeam = scans.submit(caller("alpha"), slow("/"), 1);
        lastRecord.complete(null);
        assertThat(pages)
                .map(CompletableFuture::join)
                .isEqualTo(IntStream.rangeClosed(1, 16).boxed().toList());
        assertThat(ofTeam.join()).isEqualTo(1);
        assertThat(readers).containsExactlyInAnyOrder("/", "/", "alpha/");
    }

    @Test
    void O27_aRequestNeverGetsWhatAPassHasReadBeforeIt() {
        AtomicInteger written = new AtomicInteger();
        CompletableFuture<Void> hasRead = new CompletableFuture<>();
        RecordScanScheduler.Scan scan = records -> {
            int read = written.get();
            hasRead.complete(null);
            lastRecord.join();
            return page -> read;
        };
        CompletableFuture<Object> first = scans.submit(Caller.UNRESTRICTED, scan, 1);
        hasRead.join();
        written.set(1);
        CompletableFuture<Object> second = scans.submit(Caller.UNRESTRICTED, scan, 1);
        lastRecord.complete(null);
        assertThat(List.of(first.join(), second.join())).containsExactly(0, 1);
    }

    @Test
    void O27_aLaterRequestGetsANewPass() {
        RecordScanScheduler.Scan scan = quick("/");
        scans.submit(Caller.UNRESTRICTED, scan, 1).join();
        scans.submit(Caller.UNRESTRICTED, scan, 1).join();
        assertThat(readers).hasSize(2);
    }

    @Test
    void O27_aPassEndsWhenNobodyWaits_andOneThatNobodyAwaitsNeverBegins() {
        CompletableFuture<Object> first = scans.submit(caller("alpha"), slow(" first"), 1);
        CompletableFuture<Object> second = scans.submit(caller("alpha"), slow(" second"), 1);
        second.completeExceptionally(new TimeoutException());
        CompletableFuture<Object> third = scans.submit(caller("alpha"), quick(" third"), 3);
        assertThat(third).isNotDone();
        first.completeExceptionally(new TimeoutException());
        assertThat(third.join()).isEqualTo(3);
        assertThat(readers).containsExactly("alpha first", "alpha third");
    }

    @Test
    void O27_anIdentityWithManySearchesLeavesRoomForOthers_andForTheMetrics() {
        for (int search = 0; search < RecordScanScheduler.MAX_WAITING; search++) {
            assertThat(scans.submit(caller("alpha"), slow(" " + search), 1)).isNotDone();
        }
        assertThatThrownBy(scans.submit(caller("alpha"), quick(""), 1)::join)
                .hasCauseInstanceOf(RejectedExecutionException.class);
        assertThat(scans.submit(caller("beta"), quick(""), 2).join()).isEqualTo(2);
        assertThat(scans.runWithoutSlot(RecordScanner::count, Duration.ofHours(1))
                        .join())
                .isZero();
        assertThat(readers).containsOnlyOnce("beta").isSubsetOf("alpha 0", "beta");
    }

    @Test
    void O27_aFailedScanFailsItsRequests_andFreesItsPlace() {
        for (int i = 0; i < 3; i++) {
            CompletableFuture<Object> response = scans.submit(
                    Caller.UNRESTRICTED,
                    records -> {
                        throw new IllegalStateException("broken");
                    },
                    1);
            assertThatThrownBy(response::join).hasMessageContaining("broken");
        }
        assertThatThrownBy(scans.runWithoutSlot(RecordScanner::count, Duration.ZERO)::join)
                .hasCauseInstanceOf(CancellationException.class);
    }
}
