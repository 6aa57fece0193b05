package io.claviger.lab;

import com.google.gson.FormattingStyle;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramIterationValue;

/** The figures of one measurement, in the order of the calls. Gson writes them as one line of JSON. */
public final class BenchmarkResult {
    /** The scripts in {@code lab/bench} expect a space after each colon and comma. */
    private static final Gson GSON = new GsonBuilder()
            .setFormattingStyle(FormattingStyle.COMPACT.withSpaceAfterSeparators(true))
            .serializeNulls()
            .create();

    private final JsonObject figures = new JsonObject();

    public BenchmarkResult put(String name, String value) {
        figures.addProperty(name, value);
        return this;
    }

    public BenchmarkResult put(String name, long value) {
        figures.addProperty(name, value);
        return this;
    }

    /** Adds a number, rounded to three decimals. Values that JSON cannot express, such as infinity, become null. */
    public BenchmarkResult put(String name, double value) {
        figures.addProperty(
                name, Double.isFinite(value) ? BigDecimal.valueOf(value).setScale(3, RoundingMode.HALF_UP) : null);
        return this;
    }

    /** Adds the median, the 99th percentile and the maximum, in microseconds. */
    public BenchmarkResult put(String name, Histogram latencies) {
        return put(name + "_p50_us", latencies.getValueAtPercentile(50) / 1e3)
                .put(name + "_p99_us", latencies.getValueAtPercentile(99) / 1e3)
                .put(name + "_max_us", latencies.getMaxValue() / 1e3);
    }

    /** Adds a list of all values, in microseconds. */
    public BenchmarkResult putAll(String name, Histogram latencies) {
        JsonArray all = new JsonArray();
        for (HistogramIterationValue each : latencies.recordedValues()) {
            for (long i = 0; i < each.getCountAtValueIteratedTo(); i++) {
                all.add(each.getValueIteratedTo() / 1_000);
            }
        }
        figures.add(name, all);
        return this;
    }

    /** Prints the line and appends it to a file, unless the file's name is empty. */
    public void print(String file) throws IOException {
        System.out.println(this);
        if (!file.isEmpty()) {
            Files.writeString(Path.of(file), this + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
    }

    @Override
    public String toString() {
        return GSON.toJson(figures);
    }
}
