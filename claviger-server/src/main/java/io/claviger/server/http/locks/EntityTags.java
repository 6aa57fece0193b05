package io.claviger.server.http.locks;

import io.claviger.engine.Command;
import io.claviger.server.http.route.HttpCallContext;
import io.javalin.http.Context;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The value of {@code If-Match} or {@code If-None-Match} (RFC 9110, 13.1). A proxy that compresses makes a tag weak, and
 * shells drop its quotes. Both are accepted, because the version is exact in any case.
 *
 * @param any whether the value is {@code *}
 * @param versions the tags that can be versions; the others match no record
 */
record EntityTags(boolean any, List<Long> versions) {
    private static final Pattern VERSION = Pattern.compile("[1-9][0-9]{0,15}");
    private static final Pattern TAG = Pattern.compile("(?:W/)?\"([^\"]*+)\"");
    private static final Pattern LIST = Pattern.compile(TAG + "(?:[ \t]*+,[ \t]*+" + TAG + ")*+");

    /** Returns the {@code ETag} of a version. */
    static String of(long version) {
        return "\"" + version + "\"";
    }

    /** Reads a header; empty if it is absent or malformed. */
    static Optional<EntityTags> in(Context context, String header) {
        String given =
                String.join(",", HttpCallContext.jetty(context).getHeaders().getValuesList(header));
        if (given.equals("*")) {
            return Optional.of(new EntityTags(true, List.of()));
        }
        String list = VERSION.matcher(given).matches() ? of(Long.parseLong(given)) : given;
        if (!LIST.matcher(list).matches()) {
            return Optional.empty();
        }
        Stream<String> tags = TAG.matcher(list).results().map(tag -> tag.group(1));
        return Optional.of(new EntityTags(
                false,
                tags.filter(VERSION.asMatchPredicate()).map(Long::valueOf).toList()));
    }

    boolean matches(long version) {
        return any ? version != Command.ABSENT : versions.contains(version);
    }
}
