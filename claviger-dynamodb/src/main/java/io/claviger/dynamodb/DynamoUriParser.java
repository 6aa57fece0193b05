package io.claviger.dynamodb;

import io.claviger.internal.text.StrayCharacters;
import io.claviger.internal.text.UrlOptions;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;

/** Parses an address {@code dynamodb:TABLE?OPTION=VALUE&…}. */
final class DynamoUriParser {
    static final String SCHEME = "dynamodb";

    private static final String FORM = SCHEME + ":TABLE?OPTION=VALUE&…";
    private static final List<String> OPTIONS = List.of(
            "region",
            "endpoint",
            "layout",
            "token",
            "requests-per-second",
            "lease",
            "label",
            "partition",
            "prefix-watch-interval");

    private DynamoUriParser() {}

    static DynamoConfig parse(String text) {
        // The end of the text may belong to the partition, whose stray characters are refused.
        String uri = text.startsWith(SCHEME) && text.contains("partition=") ? text : StrayCharacters.remove(text);
        String start = SCHEME + ":";
        if (!uri.startsWith(start) || uri.length() == start.length()) {
            throw new IllegalArgumentException(StrayCharacters.quoted(uri) + " names no table: " + FORM);
        }
        String rest = uri.substring(start.length());
        int queryStart = rest.indexOf('?');
        UrlOptions options = queryStart < 0
                ? UrlOptions.none()
                : UrlOptions.parse(rest.substring(queryStart + 1), "a table", OPTIONS);
        return apply(
                        options,
                        DynamoConfig.builder(
                                StrayCharacters.remove(queryStart < 0 ? rest : rest.substring(0, queryStart))))
                .build();
    }

    private static DynamoConfig.Builder apply(UrlOptions options, DynamoConfig.Builder builder) {
        options.text("region").ifPresent(builder::region);
        options.text("endpoint").ifPresent(value -> builder.endpoint(endpoint(value)));
        options.text("layout").ifPresent(value -> builder.layout(layout(value)));
        options.flag("token").filter(on -> !on).ifPresent(off -> builder.withoutTokens());
        options.text("requests-per-second")
                .ifPresent(value -> builder.requestsPerSecond(number("requests-per-second", value)));
        options.exactText("partition").ifPresent(builder::partition);
        options.duration("lease").ifPresent(builder::lease);
        options.duration("prefix-watch-interval").ifPresent(builder::prefixWatchInterval);
        options.text("label").ifPresent(builder::label);
        return builder;
    }

    private static URI endpoint(String value) {
        try {
            return new URI(value);
        } catch (URISyntaxException bad) {
            throw new IllegalArgumentException(
                    "endpoint: " + StrayCharacters.quoted(value) + " is no address like https://HOST:PORT", bad);
        }
    }

    private static DynamoLayout layout(String value) {
        for (DynamoLayout layout : DynamoLayout.values()) {
            if (layout.name().equalsIgnoreCase(value)) {
                return layout;
            }
        }
        throw new IllegalArgumentException(
                "layout: " + StrayCharacters.quoted(value) + " is none of native, lynk, dynalock");
    }

    private static double number(String name, String value) {
        try {
            return Double.parseDouble(value);
        } catch (NumberFormatException bad) {
            throw new IllegalArgumentException(name + ": " + StrayCharacters.quoted(value) + " is no number", bad);
        }
    }
}
