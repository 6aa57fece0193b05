package io.claviger.internal.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.internal.text.JobAndPoolNames.ParsedName;
import java.util.List;
import org.junit.jupiter.api.Test;

class JobAndPoolNamesTest {
    private static final List<String> TEXTS =
            List.of("a", "a/b", "/", "%", "%2F", "%252F", "a/.item/b", "a/.item", "ä");

    @Test
    void everyNameAndPartIsReadBack() {
        for (String name : TEXTS) {
            assertThat(JobAndPoolNames.ownerOfRecord(JobAndPoolNames.poolRecord(name)))
                    .contains(name);
            for (String part : TEXTS) {
                String record = JobAndPoolNames.onceRecord(name, part);
                assertThat(JobAndPoolNames.ofOnceRecord(record)).contains(new ParsedName(name, part));
                assertThat(JobAndPoolNames.ownerOfRecord(record)).contains(name);
                assertThat(JobAndPoolNames.ofItemLock(JobAndPoolNames.itemLock(name, part)))
                        .contains(new ParsedName(name, part));
            }
        }
    }

    @Test
    void otherNamesHaveNoOwner() {
        assertThat(List.of("a/b", ".claviger/once/a", ".claviger/once/a/", ".claviger/once/a/%", ".claviger/pool/"))
                .allMatch(key -> JobAndPoolNames.ownerOfRecord(key).isEmpty());
        assertThat(List.of("a", "a/.item/", "a/.item/b/c", "/.item/b"))
                .allMatch(name -> JobAndPoolNames.ofItemLock(name).isEmpty());
    }
}
