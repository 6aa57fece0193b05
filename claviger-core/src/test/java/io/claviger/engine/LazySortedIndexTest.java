package io.claviger.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.PrimitiveIterator;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the order of a table, and counts its comparisons. */
class LazySortedIndexTest {
    private static final int ITEM_BYTES = 128;

    private final Random random = new Random(1);
    private final TreeMap<Long, Item> present = new TreeMap<>();
    private final DenseHashTable<Item> table = new DenseHashTable<>() {
        @Override
        int hashOf(Item item) {
            return Long.hashCode(item.key);
        }
    };
    private final Order order = new Order();
    private long comparisons;
    private long itemBytes = ITEM_BYTES;

    private static final class Item {
        final long key;
        boolean isRemoved;

        Item(long key) {
            this.key = key;
        }
    }

    private final class Order extends LazySortedIndex<Long, Item> {
        Order() {
            super(table, 0L, new KeyedHash(1));
        }

        @Override
        public Long keyOf(Item item) {
            return item.key;
        }

        @Override
        public long costOf(Item item) {
            return itemBytes;
        }

        @Override
        public int compare(Long one, Long other) {
            comparisons++;
            return one.compareTo(other);
        }

        @Override
        public @Nullable Item find(Long key) {
            return present.get(key);
        }

        @Override
        boolean isPresent(Item item) {
            return !item.isRemoved;
        }
    }

    private void addOrRemove(long key) {
        Item old = present.remove(key);
        if (old == null) {
            Item item = new Item(key);
            present.put(key, item);
            table.add(item);
            order.added(item);
        } else {
            old.isRemoved = true;
            table.remove(old);
            order.removed(old);
        }
    }

    /** Adds even keys. */
    private void fill(int size) {
        List<Long> keys = new ArrayList<>(LongStream.range(0, size).boxed().toList());
        Collections.shuffle(keys, random);
        keys.forEach(key -> addOrRemove(2 * key));
    }

    private PageSearch<Long> search(long after, int limit) {
        return new PageSearch<>(new IncrementalScan<>(order, KeyFilter.all(), after, false), limit, item -> item.key);
    }

    private List<Long> listAll(Runnable betweenPages) {
        List<Long> listed = new ArrayList<>(List.of(0L));
        for (List<Long> page = listed; !page.isEmpty(); listed.addAll(page)) {
            page = search(page.get(page.size() - 1), 100).finish();
            betweenPages.run();
        }
        return listed;
    }

    private long comparisonsOf(Runnable work) {
        long before = comparisons;
        work.run();
        return comparisons - before;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, ITEM_BYTES})
    void visitsFollowTheChangesOfTheTable_whereverTheirBudgetEnds(int bytes) {
        // Much garbage stays if the items are small.
        itemBytes = bytes;
        fill(4_000);
        int completed = 0;
        for (int i = 0; i < 3_000; i++) {
            long from = random.nextInt(8_100);
            addOrRemove(from + random.nextInt(3));
            addOrRemove(from + random.nextInt(3));
            boolean inclusive = random.nextBoolean();
            List<Long> visited = new ArrayList<>();
            QueryWorkBudget budget = new QueryWorkBudget((long) bytes * random.nextInt(1_500));
            boolean isAtEnd =
                    order.visit(from, inclusive, budget, item -> visited.add(item.key) && visited.size() < 50);
            assertThat(visited)
                    .isEqualTo(present.tailMap(from, inclusive).keySet().stream()
                            .limit(isAtEnd ? Long.MAX_VALUE : visited.size())
                            .toList());
            completed += isAtEnd || visited.size() == 50 ? 1 : 0;
        }
        assertThat(completed).isBetween(1_000, 2_990);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ascending", "descending", "scattered"})
    void aListingComparesEachElementAFewDozenTimes(String arrival) {
        int size = 1 << 16;
        LongUnaryOperator keyOf = switch (arrival) {
            case "ascending" -> number -> number;
            case "descending" -> number -> size - 1 - number;
            default -> number -> number * 0x9E3779B1L % size;
        };
        LongStream.range(0, size).map(keyOf).forEach(this::addOrRemove);
        assertThat(listAll(() -> {})).isEqualTo(List.copyOf(present.keySet()));
        assertThat(comparisons / size).isLessThan(30);
        assertThat(comparisonsOf(() -> listAll(() -> {})) / size).isZero();
    }

    @Test
    void theFirstPageSortsOnlyItsOwnPart_andNoStepReadsTheWholeTable() {
        itemBytes = IncrementalScan.STEP_BYTES / 1_000;
        fill(25_000);
        PageSearch<Long> search = search(0, 100);
        int steps = 1;
        for (long before = 0; search.advance(key -> 0, 0).isEmpty(); before = comparisons) {
            assertThat(comparisons - before).isLessThan(15_000);
            steps++;
        }
        assertThat(steps).isBetween(25, 30);
        assertThat(comparisons / table.size()).isLessThan(9);
    }

    @Test
    void elementsThatComeAndGoBetweenPagesCauseNoFurtherSorting() {
        fill(20_000);
        listAll(() -> LongStream.range(0, 200).forEach(change -> addOrRemove(1)));
        assertThat(comparisons / table.size()).isLessThan(30);
    }

    @Test
    void steadyTurnoverCausesNoFurtherSorting() {
        fill(20_000);
        PrimitiveIterator.OfLong keys =
                LongStream.iterate(0, key -> (key + 7_919) % 20_000).iterator();
        listAll(() -> {
            for (int i = 0; i < 200; i++) {
                long key = 2 * keys.nextLong();
                addOrRemove(key);
                addOrRemove(key);
            }
        });
        // Each element was replaced twice. A new order after each 1,500 removals would need more than 200 comparisons
        // for each.
        assertThat(comparisons / table.size()).isLessThan(130);
    }

    @Test
    void aSearchEnds_evenIfTheOrderIsDroppedAfterEachStep() {
        itemBytes = IncrementalScan.STEP_BYTES / 300;
        fill(2_000);
        TreeSet<Long> kept = new TreeSet<>(present.tailMap(7L).keySet());
        IncrementalScan<Long, Item> walk = new IncrementalScan<>(order, KeyFilter.all(), 6L, false);
        List<Long> visited = new ArrayList<>();
        int steps = 0;
        while (!walk.advance(item -> visited.add(item.key))) {
            LongStream.of(0, 2, 4, 6, 0, 2, 4, 6).forEach(this::addOrRemove);
            assertThat(++steps).isLessThan(6 * IncrementalScan.STEPS_PER_DOUBLING);
        }
        assertThat(steps).isGreaterThan(IncrementalScan.STEPS_PER_DOUBLING);
        assertThat(visited).isEqualTo(List.copyOf(kept));
    }

    @ParameterizedTest
    @ValueSource(strings = {"additions", "removals", "one key"})
    void L8_changesCostNothingWithoutAListing_andSoonAfterOne(String changes) {
        fill(4_000);
        assertThat(comparisons).isZero();
        search(0, 1).finish();
        switch (changes) {
            case "additions" -> LongStream.range(0, 1_800).forEach(key -> addOrRemove(2 * key + 1));
            case "removals" -> LongStream.range(0, 350).forEach(key -> addOrRemove(2 * key));
            default -> LongStream.range(0, 4_002).forEach(change -> addOrRemove(1));
        }
        assertThat(comparisonsOf(() -> LongStream.range(9_000, 9_100).forEach(this::addOrRemove)))
                .isZero();
    }
}
