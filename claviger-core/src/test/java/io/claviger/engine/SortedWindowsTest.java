package io.claviger.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests the pages of large listings. */
class SortedWindowsTest {
    private final Numbers table = new Numbers();
    private final TreeSet<Long> expected = new TreeSet<>();
    private final SortedWindows<Long, Long> sorted = new SortedWindows<>(table, this::look, Long::compare);
    private final Random random = new Random(1);
    private long looks;

    private static final class Numbers extends DenseTable<Long> {
        @Override
        int hashOf(Long element) {
            return element.hashCode();
        }
    }

    private Long look(Long element) {
        looks++;
        return element;
    }

    private void fill(int size) {
        while (expected.size() < size) {
            addOrRemove(random.nextInt(4 * size));
        }
    }

    private void addOrRemove(Long number) {
        if (expected.add(number)) {
            table.add(number);
            sorted.added(number);
        } else {
            Long present = expected.floor(number);
            expected.remove(present);
            table.remove(present);
            sorted.removed(present);
        }
    }

    private void addOrRemove(long number) {
        addOrRemove(Long.valueOf(number));
    }

    @Test
    void pagesFollowTheChangesOfTheTable_alsoInSeveralListingsAtOnce() {
        fill(2_000);
        long[] positions = random.longs(6, 0, 8_000).toArray();
        for (int i = 0; i < 4_000; i++) {
            int listing = random.nextInt(i < 3_000 ? 3 : positions.length);
            long from = positions[listing];
            addOrRemove(from + random.nextInt(100) - 20);
            boolean inclusive = random.nextBoolean();
            int limit = random.nextInt(random.nextInt(20) == 0 ? 100 : 8);
            long end = from + random.nextInt(200);
            List<Long> page = sorted.page(from, inclusive, number -> number < end, limit);
            assertThat(page)
                    .isEqualTo(expected.tailSet(from, inclusive).stream()
                            .takeWhile(number -> number < end)
                            .limit(limit)
                            .toList());
            positions[listing] = page.isEmpty() ? (from + 7) % 8_200 : page.get(page.size() - 1);
        }
    }

    @Test
    void aListingLooksAtEachElementABoundedNumberOfTimes() {
        fill(20_000);
        List<Long> listed = new ArrayList<>();
        for (List<Long> page = List.of(-1L); !page.isEmpty(); listed.addAll(page)) {
            page = sorted.page(page.get(page.size() - 1), false, number -> true, 10);
        }
        assertThat(listed).isEqualTo(List.copyOf(expected));
        assertThat(looks / table.size()).isLessThan(70);
    }

    @Test
    void L8_theWindowsOfAForgottenListingAreDropped() {
        fill(2_000);
        sorted.page(0L, true, number -> true, 1);
        fill(2_500);
        looks = 0;
        fill(3_000);
        assertThat(looks).isZero();
    }

    @Test
    void theEngineListsWhatWasAddedAndRemovedBetweenTwoPages() {
        Bench bench = new Bench();
        for (int i = 1_000; i < 2_000; i++) {
            bench.open(i, Duration.ofMinutes(1));
            bench.acquire(i, "n" + i, i);
        }
        bench.connect(-1);
        LockMachine machine = bench.machine();
        assertThat(machine.locks("n", "", 2, 0)).extracting(LockView::name).containsExactly("n1000", "n1001");
        assertThat(machine.sessions(0, 2)).extracting(SessionView::id).containsExactly(1_000L, 1_001L);

        bench.apply(new Command.EndSession(Origin.unnumbered(1_002)));
        bench.apply(new Command.EndSession(Origin.unnumbered(1_003)));
        bench.connect(1_003);
        bench.acquire(1_003, "n1001a", 1);
        assertThat(machine.locks("n", "n1001", 2, 0)).extracting(LockView::name).containsExactly("n1001a", "n1004");
        assertThat(machine.sessions(1_001, 2)).extracting(SessionView::id).containsExactly(1_003L, 1_004L);
        assertThat(machine.sessions(1_998, 5)).extracting(SessionView::id).containsExactly(1_999L, -1L);
    }
}
