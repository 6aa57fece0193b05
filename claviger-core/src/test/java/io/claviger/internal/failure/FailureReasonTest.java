package io.claviger.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class FailureReasonTest {
    static List<String> examples() throws IOException {
        return Files.readAllLines(Path.of("../clients/reasons.txt")).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("examples")
    void O36_aTextIsMaskedAndThenCut(String example) {
        String[] sides = Pattern.compile("\\{(?:(\\d+)\\*([^}]+)|U\\+(\\w+))}")
                .matcher(example)
                .replaceAll(part -> part.group(3) == null
                        ? part.group(2).repeat(Integer.parseInt(part.group(1)))
                        : Character.toString(Integer.parseInt(part.group(3), 16)))
                .split(" => ", 2);
        assertThat(FailureReason.ofText(sides[0])).isEqualTo(sides[1]);
    }

    @Test
    void O36_aLogGivesItsLastWholeLines() {
        String half = "y".repeat(120);
        assertThat(FailureReason.ofLog("x".repeat(250) + "\r\n\n" + half + "\rdisk full\n", false))
                .isEqualTo(half + " | disk full");
        assertThat(FailureReason.ofLog("x".repeat(250) + ": disk full\nAborted\n", false))
                .hasSize(255)
                .endsWith("disk full | Aborted");
        assertThat(FailureReason.ofLog(
                        "Error: disk full\n" + "\tat a.B.c(B.java:1)\n".repeat(30) + "\t... 3 more", false))
                .isEqualTo("Error: disk full");
        assertThat(FailureReason.ofLog("xx\",\"error\":\"ENOSPC\"}", true)).contains("ENOSPC");
        assertThat(FailureReason.ofLog(" \n", false)).isEmpty();
    }

    @Test
    void O36_aLogThatBeginsWithinASecretShowsNoPartOfIt() {
        assertThat(FailureReason.ofLog("ssword@db refused", true)).isEqualTo("refused");
        assertThat(FailureReason.ofLog("AA\nBB\n-----END PRIVATE KEY-----\nis invalid", true))
                .isEqualTo("*** | is invalid");
    }

    @Test
    void O36_causesInACycleAndABrokenMessageGiveAReason() {
        Exception first = new IOException("first");
        first.initCause(new IllegalStateException("second", first));
        assertThat(FailureReason.of(first, true)).startsWith("java.io.IOException: first");
        @SuppressWarnings("serial")
        Exception broken = new Exception() {
            @Override
            public String getMessage() {
                throw new IllegalStateException();
            }
        };
        assertThat(FailureReason.of(broken, true)).isEqualTo(broken.getClass().getName());
    }

    @Test
    void O36_aLongMessageKeepsItsRootCause() {
        assertThat(FailureReason.of(new Exception("word ".repeat(2_000), new IOException("disk full")), true))
                .endsWith("caused by java.io.IOException: disk full");
    }
}
