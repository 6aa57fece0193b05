package io.claviger.server.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EndedRequestsTest {
    @Test
    void A6_manyDeletionsDisplaceOnlyThoseOfTheSameIdentity() {
        EndedRequests ended = new EndedRequests(() -> 0, 1_000);
        ended.add(RequestKeys.of("@hr", "0"), true);
        List<RequestKeys> many = IntStream.range(0, 30)
                .mapToObj(i -> RequestKeys.of("@billing", "" + i))
                .toList();
        many.forEach(keys -> ended.add(keys, true));
        assertThat(ended.contains(RequestKeys.of("@hr", "0"))).isTrue();
        assertThat(many).filteredOn(ended::contains).isEqualTo(many.subList(21, 30));
    }
}
