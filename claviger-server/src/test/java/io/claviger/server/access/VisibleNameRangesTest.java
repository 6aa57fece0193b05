package io.claviger.server.access;

import static io.claviger.fixtures.server.Identities.identity;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.KeyFilter;
import io.claviger.internal.text.JobAndPoolNames;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a listing leaps over no name that its caller may see. */
class VisibleNameRangesTest {
    private static final List<String> NAMES = Stream.of("a", "a-1", "a/b", "ab", "b", "b/", "c", ".claviger/x")
            .flatMap(name -> Stream.of(name, JobAndPoolNames.itemLock(name, "x/y"), name + "/.item/x/y"))
            .flatMap(name -> Stream.of(name, JobAndPoolNames.poolRecord(name), JobAndPoolNames.onceRecord(name, "k")))
            .sorted()
            .toList();

    @TempDir
    private Path folder;

    private Caller caller(String... allowed) throws Exception {
        Path file = Files.writeString(folder.resolve("access.yaml"), identity("team", allowed));
        return Caller.of(ReloadingAccessFile.open(file, false), rules -> rules.byName("team"))
                .orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"a", "a*", "a/*", "a/b c", "a ab b/*", "a/.item/*", ".claviger/*", ".claviger/once/a/k", "*"})
    void S14_theFilterOfAListingAcceptsExactlyTheVisibleNames(String patterns) throws Exception {
        for (AccessRole role : AccessRole.values()) {
            Caller caller = caller(Stream.of(patterns.split(" ", -1))
                    .map(pattern -> pattern + "=" + role.word())
                    .toArray(String[]::new));
            assertAgree(caller.visibleLocks(), caller::maySeeLock);
            assertAgree(caller.visibleRecords(), caller::maySeeRecord);
        }
    }

    private static void assertAgree(KeyFilter<String> filter, Predicate<String> isVisible) {
        assertThat(NAMES.stream().filter(filter))
                .isEqualTo(NAMES.stream().filter(isVisible).toList());
        for (String from : NAMES) {
            NAMES.stream()
                    .filter(isVisible.and(name -> name.compareTo(from) >= 0))
                    .findFirst()
                    .ifPresent(next -> assertThat(filter.ceiling(from)).isBetween(from, next));
        }
    }

    @Test
    void aListingLeapsToTheNextPattern() throws Exception {
        Caller caller = caller("b/*=lock", "d=read");
        assertThat(caller.visibleLocks().ceiling("")).isEqualTo("b/");
        assertThat(caller.visibleLocks().ceiling("d-1")).isEqualTo("d/.item/");
        assertThat(caller.visibleLocks().ceiling("d/x")).isNull();
        assertThat(caller.visibleRecords().ceiling("")).isEqualTo(".claviger/once/b/");
        assertThat(caller.visibleRecords().ceiling("a")).isEqualTo("d");
    }
}
