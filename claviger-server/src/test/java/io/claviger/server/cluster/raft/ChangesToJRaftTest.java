package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the manual's tables of what Claviger does to JRaft. */
class ChangesToJRaftTest {
    @Test
    void eachRowNamesTestsThatExist() throws Exception {
        String page = Files.readString(Path.of(System.getProperty("claviger.root", ".."), "docs/internals/jraft.md"));
        List<String> rows = page.lines()
                .filter(line -> line.startsWith("| ") && !line.endsWith("| test |"))
                .toList();
        assertThat(rows).isNotEmpty();

        for (String row : rows) {
            List<MatchResult> tests = Pattern.compile("`(\\w+Test)#(\\w+)`")
                    .matcher(row)
                    .results()
                    .toList();
            assertThat(tests).as(row).isNotEmpty();
            for (MatchResult test : tests) {
                assertThat(Class.forName(getClass().getPackageName() + "." + test.group(1))
                                .getDeclaredMethods())
                        .extracting(Method::getName)
                        .contains(test.group(2));
            }
        }
    }
}
