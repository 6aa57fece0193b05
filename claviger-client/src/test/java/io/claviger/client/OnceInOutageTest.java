package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.once.Once;
import io.claviger.testkit.internal.ThreadProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Tests a direct call of a scheduled job while its server is away. */
@SuppressWarnings("MemberName")
class OnceInOutageTest extends VirtualFixture {
    private final List<String> keys = new CopyOnWriteArrayList<>();
    private final List<ThreadProgress> calls = new ArrayList<>();
    private final CompletableFuture<String> warning = new CompletableFuture<>();

    private Once job(Duration untilNext) {
        Instant now = Instant.now();
        return a.locks.onceAt("report", now, now.plus(untilNext)).withLog((level, line) -> {
            if (level == System.Logger.Level.WARNING) {
                warning.complete(line);
            }
        });
    }

    private FutureTask<Boolean> startInOutage(Once job) {
        a.refuse(true);
        a.cut();
        FutureTask<Boolean> start = inThread(() -> job.run(attempt -> keys.add(attempt.key())));
        while (!start.isDone() && !warning.isDone()) {
            passOneSecond();
        }
        return start;
    }

    private void passUntilDone(Future<?> start) {
        while (!start.isDone()) {
            passOneSecond();
        }
    }

    private <T> FutureTask<T> inThread(Callable<T> call) {
        FutureTask<T> result = new FutureTask<>(call);
        Thread thread = new Thread(result);
        thread.start();
        calls.add(new ThreadProgress(thread));
        return result;
    }

    /** Time passes only when all calls wait. */
    private void passOneSecond() {
        do {
            network.settle();
        } while (calls.stream().anyMatch(call -> call.awaitStandstill(network.patience())));
        passSeconds(1);
    }

    @Test
    void O21_aStartOutlastsAnOutage_andRunsOnceWithItsKey() throws Exception {
        Once job = job(Duration.ofDays(30)).outlastingOutages();
        FutureTask<Boolean> start = startInOutage(job);
        assertThat(warning.getNow("")).contains("'report'", "keeps trying");

        a.refuse(false);
        passUntilDone(start);

        assertThat(start.get()).isTrue();
        assertThat(keys).containsExactly(job.key());
    }

    @Test
    void O21_aStartGivesUpAtItsNextTime() {
        FutureTask<Boolean> start = startInOutage(job(Duration.ofMinutes(1)).outlastingOutages());
        passUntilDone(start);

        assertThatThrownBy(start::get).hasCauseInstanceOf(UnavailableException.class);
        assertThat(keys).isEmpty();
    }

    @Test
    void O21_closingTheClientEndsTheWait() {
        FutureTask<Boolean> start = startInOutage(job(Duration.ofDays(30)).outlastingOutages());
        passUntilDone(inThread(Executors.callable(a.locks::close)));
        passUntilDone(start);

        assertThatThrownBy(start::get).hasCauseInstanceOf(RejectedException.class);
    }

    @Test
    void aTaskThatHasBegunIsNotRepeated() {
        Once job = job(Duration.ofDays(30)).outlastingOutages();

        assertThatThrownBy(() -> job.run(attempt -> {
                    keys.add(attempt.key());
                    throw new UnavailableException("of the task");
                }))
                .hasMessage("of the task");
        assertThat(keys).hasSize(1);
    }

    @Test
    void otherCallsFailAfterTheConnectTimeout() {
        FutureTask<Boolean> start = startInOutage(job(Duration.ofDays(30)));

        assertThatThrownBy(start::get).hasCauseInstanceOf(UnavailableException.class);
    }
}
