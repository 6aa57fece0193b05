package io.claviger.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SharedStateCopyTest {
    private final List<CompletableFuture<String>> copies = new ArrayList<>();
    private final SharedStateCopy<String> shared = new SharedStateCopy<>(() -> {
        copies.add(new CompletableFuture<>());
        return copies.get(copies.size() - 1);
    });

    private CompletableFuture<String> search() {
        return shared.search(copy -> "in " + copy, Runnable::run).toCompletableFuture();
    }

    @Test
    void simultaneousSearchesShareACopyThatIsMadeAfterTheirArrival() {
        CompletableFuture<String> first = search();
        List<CompletableFuture<String>> later = new ArrayList<>();
        for (int i = 0; i < SharedStateCopy.MAX_WAITING; i++) {
            later.add(search());
        }
        assertThat(search()).isCompletedExceptionally();
        assertThat(copies).hasSize(1);
        copies.get(0).complete("old");
        assertThat(first).isCompletedWithValue("in old");
        copies.get(1).complete("new");
        assertThat(later).allSatisfy(search -> assertThat(search).isCompletedWithValue("in new"));
        assertThat(copies).hasSize(2);
    }

    @Test
    void aFailureDoesNotBlockLaterSearches() {
        CompletableFuture<String> first = search();
        CompletableFuture<Integer> broken =
                shared.search(Integer::parseInt, Runnable::run).toCompletableFuture();
        CompletableFuture<String> second = search();
        copies.get(0).completeExceptionally(new IllegalStateException("no leader"));
        copies.get(1).complete("new");
        assertThat(first).isCompletedExceptionally();
        assertThat(broken).isCompletedExceptionally();
        assertThat(second).isCompletedWithValue("in new");
    }
}
