package io.claviger.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AccessPatternLinterTest {
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            regular expression ; billing/.* .* billing.* billing-.* billing/.+ ^billing/* a$ a/[0-9]* a/\\d+ (a|b)/* a? {a,b}/*
            SQL                ; billing/% % billing%
            variable           ; $TEAM/* ${TEAM}/* $(team)/* {{team}}/* {team}/* %TEAM%/* <team>/* /* jobs//*
            only this name     ; billing/
            """)
    void anotherSyntaxIsNamed(String words, String patterns) {
        assertThat(patterns.split(" ", -1))
                .allSatisfy(pattern ->
                        assertThat(AccessPatternLinter.of(pattern).orElse("")).contains("'" + pattern + "'", words));
    }

    @Test
    void usualNamesGetNoWarning() {
        assertThat(List.of(
                        "*",
                        "billing/*",
                        "db_1.backup",
                        ".claviger/once/a/*",
                        "s3://b/*",
                        "/var/lock/*",
                        "a%20b",
                        "c++",
                        "a:*"))
                .allSatisfy(
                        pattern -> assertThat(AccessPatternLinter.of(pattern)).isEmpty());
    }
}
