package io.claviger.lab.interop;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** Reads the fields of a request to a driver. */
record DriverRequest(JsonObject json) {
    private static final int NANO_DIGITS = 9;

    String text(String field) {
        return find(field).map(JsonElement::getAsString).orElseThrow(() -> new IllegalArgumentException("no " + field));
    }

    Optional<String> findText(String field) {
        return find(field).map(JsonElement::getAsString);
    }

    int integer(String field) {
        return Integer.parseInt(text(field));
    }

    boolean flag(String field) {
        return find(field).map(JsonElement::getAsBoolean).orElse(false);
    }

    Optional<Duration> seconds(String field) {
        return find(field)
                .map(JsonElement::getAsBigDecimal)
                .map(seconds ->
                        Duration.ofNanos(seconds.movePointRight(NANO_DIGITS).longValue()));
    }

    Optional<JsonElement> find(String field) {
        return Optional.ofNullable(json.get(field));
    }

    /** Returns the critical section that all contenders share. */
    CheckedCriticalSection section() {
        BigDecimal seconds = new BigDecimal(text("section"));
        return new CheckedCriticalSection(
                Path.of(text("file")), seconds.movePointRight(3).longValue());
    }
}
