package io.claviger.spi;

import io.claviger.internal.UrlOptions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The options in the query of a URL.
 *
 * @deprecated Parse the options of your own scheme with {@link java.net.URI}.
 */
@Deprecated(since = "0.3.0")
public final class AddressOptions {
    private final UrlOptions options;

    private AddressOptions(UrlOptions options) {
        this.options = options;
    }

    public static AddressOptions none() {
        return new AddressOptions(UrlOptions.none());
    }

    public static AddressOptions parse(String query, String place, List<String> known) {
        return new AddressOptions(UrlOptions.parse(query, place, known));
    }

    public Optional<String> text(String name) {
        return options.text(name);
    }

    public Optional<Duration> duration(String name) {
        return options.duration(name);
    }

    public Optional<Boolean> flag(String name) {
        return options.flag(name);
    }
}
