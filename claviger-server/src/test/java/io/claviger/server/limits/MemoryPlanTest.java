package io.claviger.server.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryPlanTest {
    private static final Pattern ROW = Pattern.compile("(?m)^\\| ([^|]+) \\| 1/(\\d+)(?:, at most (\\d+) MiB)?");

    private static final Map<String, ToLongFunction<MemoryPlan>> PARTS = Map.ofEntries(
            Map.entry("locks, sessions", MemoryPlan::state),
            Map.entry("records alone", MemoryPlan::records),
            Map.entry("responses that", MemoryPlan::replies),
            Map.entry("commands and", MemoryPlan::waitingForDisk),
            Map.entry("unfinished", MemoryPlan::backlog),
            Map.entry("HTTP requests in", MemoryPlan::bodies),
            Map.entry("connections", MemoryPlan::connections),
            Map.entry("ids of", MemoryPlan::endedRequests),
            Map.entry("the holders", MemoryPlan::page),
            Map.entry("scans of", MemoryPlan::scans),
            Map.entry("history", MemoryPlan::history),
            Map.entry("the newest changes", MemoryPlan::changes),
            Map.entry("watches", MemoryPlan::watches));

    @ParameterizedTest
    @ValueSource(longs = {96, 384, 3 << 10, 48 << 10})
    void theManualHasThePlan_whichLeavesAnEighthOfTheHeap(long megabytes) throws IOException {
        MemoryPlan plan = new MemoryPlan(megabytes << 20);
        List<MatchResult> rows = ROW.matcher(Files.readString(Path.of("../docs/internals/memory.md")))
                .results()
                .toList();
        assertThat(rows).hasSize(PARTS.size());
        PARTS.forEach((start, part) -> assertThat(rows)
                .filteredOn(row -> row.group(1).startsWith(start))
                .map(row -> bytes(row, plan))
                .as(start)
                .containsExactly(part.applyAsLong(plan)));
        assertThat(plan.total())
                .isEqualTo(rows.stream().mapToLong(row -> bytes(row, plan)).sum() - plan.records())
                .isLessThanOrEqualTo(plan.heap() * 7 / 8);
    }

    private static long bytes(MatchResult row, MemoryPlan plan) {
        return Math.min(
                plan.heap() / Long.parseLong(row.group(2)),
                row.group(3) == null ? Long.MAX_VALUE : Long.parseLong(row.group(3)) << 20);
    }
}
