package io.claviger.server.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DeletedRequestCacheTest {
    @Test
    void A6_manyDeletionsDisplaceOnlyThoseOfTheSameIdentity() {
        DeletedRequestCache ended = new DeletedRequestCache(() -> 0, 1_000);
        ended.add(LockRequestKeys.of("@hr", "0"), true);
        List<LockRequestKeys> many = IntStream.range(0, 30)
                .mapToObj(i -> LockRequestKeys.of("@billing", "" + i))
                .toList();
        many.forEach(keys -> ended.add(keys, true));
        assertThat(ended.contains(LockRequestKeys.of("@hr", "0"))).isTrue();
        assertThat(many).filteredOn(ended::contains).isEqualTo(many.subList(21, 30));
    }
}
