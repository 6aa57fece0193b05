package io.claviger.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BenchmarkResultTest {
    @Test
    void isOneLineInTheFormThatTheScriptsRead() {
        BenchmarkResult result = new BenchmarkResult()
                .put("name", "a\"b\n")
                .put("count", 3)
                .put("small", 1e-9)
                .put("large", 1e12)
                .put("third", 2.0 / 3)
                .put("none", Double.NaN);
        assertThat(result.toString())
                .isEqualTo("{\"name\": \"a\\\"b\\n\", \"count\": 3, \"small\": 0.000, \"large\": 1000000000000.000,"
                        + " \"third\": 0.667, \"none\": null}");
    }
}
