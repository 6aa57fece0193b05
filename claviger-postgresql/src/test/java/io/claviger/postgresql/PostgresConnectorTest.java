package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the loop of a client, which needs no database. */
class PostgresConnectorTest {
    private static final int TASKS = 2_000;

    private record TaskRun(int number, Thread thread, boolean onLoop) {}

    @Test
    void aThreadLeavesALongQueueToAnotherOne_whichKeepsTheOrder() {
        Queue<TaskRun> runs = new ConcurrentLinkedQueue<>();
        try (PostgresConnector loop =
                PostgresConfig.of("postgresql://test@127.0.0.1/unused").newConnector(true)) {
            loop.execute(() -> IntStream.range(0, TASKS)
                    .forEach(number -> loop.execute(
                            () -> runs.add(new TaskRun(number, Thread.currentThread(), loop.isOnLoop())))));
            await().until(() -> runs.size() == TASKS);
        }
        assertThat(runs.stream()
                        .filter(run -> run.thread() == Thread.currentThread())
                        .count())
                .isBetween(1L, 256L);
        assertThat(runs).allMatch(TaskRun::onLoop).extracting(TaskRun::number).isSorted();
    }
}
