package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.testkit.Gen;
import io.claviger.testkit.Property;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

@SuppressWarnings("MemberName")
class SortedPageTest {
    @Test
    void K7_pagesThatAreLimitedByBytesSkipNothing() {
        Gen<Integer> sizes = random -> random.nextInt(6_000);
        Property.of(SortedPageTest.class, sizes.lists(0, 40)).check(100, drawn -> {
            List<String> keys = drawn.stream().distinct().map(String::valueOf).toList();
            List<String> listed = new ArrayList<>();
            Optional<String> after = Optional.of("");
            while (after.isPresent()) {
                SortedPage<String> page = new SortedPage<>(after.get(), 5, 5_000, Integer::parseInt);
                keys.forEach(key -> page.offer(key, key));
                if (page.values().size() > 1) {
                    assertThat(page.values().stream()
                                    .mapToInt(Integer::parseInt)
                                    .sum())
                            .isLessThan(5_000);
                }
                listed.addAll(page.values());
                after = page.next();
            }
            assertThat(listed).isEqualTo(keys.stream().sorted().toList());
        });
    }
}
