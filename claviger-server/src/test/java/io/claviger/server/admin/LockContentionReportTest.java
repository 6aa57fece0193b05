package io.claviger.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.LockView;
import io.claviger.engine.LockView.ClaimView;
import io.claviger.engine.OwnerKey;
import io.claviger.server.admin.LockContentionReport.ContendedLock;
import io.claviger.server.admin.PrometheusExporter.EngineCounts;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests which waiters are shown as the reason why others wait. */
class LockContentionReportTest {
    private static final int LONG = LockContentionReport.LONG_SECONDS;

    private static ClaimView claim(long session, long seconds) {
        return new ClaimView(
                new OwnerKey(0, 0), session, "client " + session, 1, 1, seconds, 0, false, "", false, false);
    }

    private static ContendedLock lock(String name, long holder, ClaimView... waiters) {
        return new ContendedLock(
                new LockView(name, 1, 0, List.of(claim(holder, 60)), List.of(waiters), waiters.length), 1);
    }

    /** Returns the locks that the shown waiters also hold, as {@code lock: [others]}. */
    private static Stream<String> links(ContendedLock... locks) {
        return new LockContentionReport(new EngineCounts(0, 0, 0, 0, 0), locks.length, Arrays.asList(locks))
                .describe(SessionLabelFormat.PLAIN).stream()
                        .flatMap(
                                lock -> lock.waiters().stream().map(waiter -> lock.name() + ": " + waiter.alsoHolds()));
    }

    @Test
    void aClientThatWaitsBlocksTheWaitersOfItsOwnLocks() {
        assertThat(links(lock("a", 1, claim(2, LONG)), lock("b", 2, claim(3, LONG))))
                .containsExactly("a: [b]", "b: []");
    }

    @Test
    void aShortWaitAndABusyProgramAreNoReason() {
        assertThat(links(lock("a", 1, claim(2, LONG - 1)), lock("b", 2, claim(3, LONG))))
                .containsExactly("a: []", "b: []");
        assertThat(links(lock("a", 1, claim(2, LONG)), lock("b", 2, claim(3, LONG)), lock("c", 3, claim(2, LONG))))
                .as("client 2 waits twice, so it has several threads")
                .containsExactly("a: []", "b: [c]", "c: []");
    }

    @Test
    void onlyTheFirstWaitersAreShownUnlessTheyBlockOthers() {
        ClaimView[] queue = new ClaimView[20];
        Arrays.setAll(queue, i -> claim(100 + i, LONG));
        assertThat(links(lock("a", 1, queue), lock("b", 115, claim(3, LONG))))
                .containsExactly("a: []", "a: []", "a: []", "a: []", "a: []", "a: [b]", "b: []");
    }
}
