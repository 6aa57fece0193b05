package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Seed;
import io.claviger.server.cluster.raft.InterruptedCluster.Interruption;
import io.claviger.server.cluster.raft.InterruptedCluster.Work;
import io.claviger.testkit.Effort;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Interrupts each step of a snapshot in each way, in a cluster of its own with JRaft. The seed chooses some cells of that
 * table; {@code -Dclaviger.effort=30} runs all, and {@code -Dclaviger.cells=REGEX} selects by name.
 */
@Tag("full")
@ExtendWith(Seed.class)
class SnapshotInterruptionsE2eTest {
    private static final int USUAL_CELLS = 6;

    /** A cluster mostly waits. But each node that makes a snapshot needs up to 64 MiB of free heap. */
    private static final int AT_ONCE =
            (int) Math.max(3, Math.min(10, Runtime.getRuntime().maxMemory() / (384 << 20)));

    private record Cell(Work work, SnapshotStep step, Interruption interruption, long seed) {
        String name() {
            return work + "-" + step + "-" + interruption;
        }
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void S12_afterAnInterruptedSnapshot_allNodesHaveEveryConfirmedWrite(@TempDir Path folder) throws Exception {
        Random random = new Random(Seed.VALUE);
        List<Cell> table = new ArrayList<>();
        for (Work work : Work.values()) {
            for (SnapshotStep step : work.steps()) {
                for (Interruption interruption : Interruption.values()) {
                    table.add(new Cell(work, step, interruption, random.nextLong()));
                }
            }
        }
        Collections.shuffle(table, random);
        // First the moment at which a follower can end up with a snapshot that its leader does not know.
        table.sort(Comparator.comparing(cell -> !cell.name().matches("RECEIVING-(CHECK|REPORT|LOAD)-NEW_LEADER")));
        List<Callable<String>> runs = table.stream()
                .filter(cell -> cell.name().matches(System.getProperty("claviger.cells", ".*")))
                .limit(Effort.times(USUAL_CELLS))
                .<Callable<String>>map(cell -> () -> run(cell, folder.resolve(cell.name())))
                .toList();
        ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE);
        List<String> problems = new ArrayList<>();
        try {
            for (Future<String> result : threads.invokeAll(runs)) {
                problems.add(result.get());
            }
        } finally {
            threads.shutdown();
        }
        assertThat(problems).containsOnly("");
    }

    private static String run(Cell cell, Path folder) {
        String problem = "";
        try (InterruptedCluster cluster = new InterruptedCluster(folder, new Random(cell.seed))) {
            cluster.interrupt(cell.work, cell.step, cell.interruption);
            cluster.verify();
        } catch (Exception | AssertionError failed) {
            problem = cell.name() + ": " + failed;
            failed.printStackTrace(System.out);
        }
        System.out.println(problem.isEmpty() ? cell.name() + ": passed" : problem);
        return problem;
    }
}
