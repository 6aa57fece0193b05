package io.claviger.cli.access;

import io.claviger.cli.options.BadOptionException;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.Identity.Credentials;
import io.claviger.server.access.Identity.Limits;
import io.claviger.server.access.Permission;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Translates the values of options into the parts of an identity. Each method throws {@link IllegalArgumentException} or
 * {@link BadOptionException} for an invalid value.
 */
final class IdentityOptionParser {
    private IdentityOptionParser() {}

    /** Reads values such as {@code billing/*=lock,write}. */
    static List<Permission> permissions(List<String> given) {
        Map<String, Set<AccessRole>> roles = new LinkedHashMap<>();
        for (String text : given) {
            List<String> parts = split("--allow", text, "'billing/*=lock,write'");
            roles.computeIfAbsent(parts.get(0), pattern -> EnumSet.noneOf(AccessRole.class))
                    .addAll(Permission.roles(List.of(parts.get(1).split(",", -1))));
        }
        return roles.entrySet().stream()
                .map(entry -> new Permission(entry.getKey(), entry.getValue(), 0))
                .toList();
    }

    /** Reads values such as {@code sessions=200} and {@code sessions=200,claims=1000}. */
    static Limits limits(List<String> given) {
        Limits all = Limits.NONE;
        for (String text : given) {
            for (String limit : text.split(", *(?=[a-z])", -1)) {
                List<String> parts = split("--limit", limit, "sessions=200");
                all = all.with(parts.get(0), parts.get(1));
            }
        }
        return all;
    }

    /** @param kind {@code certificate} or {@code user} */
    static List<String> names(String kind, List<String> given) {
        return given.stream()
                .map(each -> Credentials.checkName(kind, each))
                .distinct()
                .toList();
    }

    /** Splits at the last equals sign, because a name may have one. */
    private static List<String> split(String option, String text, String example) {
        int at = text.lastIndexOf('=');
        if (at < 0) {
            throw new BadOptionException(
                    option, StrayCharacters.quoted(text) + " has no '='. Write it as in " + option + " " + example);
        }
        return List.of(text.substring(0, at), text.substring(at + 1));
    }
}
