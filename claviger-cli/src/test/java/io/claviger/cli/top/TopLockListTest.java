package io.claviger.cli.top;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class TopLockListTest {
    @Test
    void sortsFiltersAndSelects() {
        Claim holder = new Claim(
                1,
                "batch-1 pid 77 claviger run export.py",
                1,
                OptionalLong.of(7),
                Duration.ofSeconds(70),
                Optional.empty(),
                false,
                Optional.empty(),
                false,
                false,
                Optional.empty());
        TopLockList list = new TopLockList();
        list.use(List.of(named("a", 0, holder), named("b", 7), named("c", 2, holder)));
        assertThat(list.shown()).extracting(Lock::name).containsExactly("b", "c", "a");
        list.press(TopKeyReader.DOWN);
        list.press('s');
        assertThat(list.shown()).extracting(Lock::name).containsExactly("a", "c", "b");
        assertThat(list.selectedLock()).map(Lock::name).contains("c");
        "/batch".chars().forEach(list::press);
        assertThat(list.isTyping()).isTrue();
        list.press(TopKeyReader.ENTER);
        assertThat(list.shown()).extracting(Lock::name).containsExactly("a", "c");
        list.use(List.of());
        assertThat(list.selectedLock()).isEmpty();
        list.press(TopKeyReader.ESCAPE);
        list.use(List.of(named("d", 0)));
        assertThat(list.selectedLock()).map(Lock::name).contains("d");
    }

    private static Lock named(String name, int waiting, Claim... holders) {
        return new Lock(name, 1, 0, List.of(holders), List.of(), waiting);
    }
}
