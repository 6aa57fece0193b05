package io.claviger.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.internal.DerivedNames.Parts;
import java.util.List;
import org.junit.jupiter.api.Test;

class DerivedNamesTest {
    private static final List<String> TEXTS =
            List.of("a", "a/b", "/", "%", "%2F", "%252F", "a/.item/b", "a/.item", "ä");

    @Test
    void everyNameAndPartIsReadBack() {
        for (String name : TEXTS) {
            assertThat(DerivedNames.ownerOfRecord(DerivedNames.poolRecord(name)))
                    .contains(name);
            for (String part : TEXTS) {
                String record = DerivedNames.onceRecord(name, part);
                assertThat(DerivedNames.ofOnceRecord(record)).contains(new Parts(name, part));
                assertThat(DerivedNames.ownerOfRecord(record)).contains(name);
                assertThat(DerivedNames.ofItemLock(DerivedNames.itemLock(name, part)))
                        .contains(new Parts(name, part));
            }
        }
    }

    @Test
    void otherNamesHaveNoOwner() {
        assertThat(List.of("a/b", ".claviger/once/a", ".claviger/once/a/", ".claviger/once/a/%", ".claviger/pool/"))
                .allMatch(key -> DerivedNames.ownerOfRecord(key).isEmpty());
        assertThat(List.of("a", "a/.item/", "a/.item/b/c", "/.item/b"))
                .allMatch(name -> DerivedNames.ofItemLock(name).isEmpty());
    }
}
