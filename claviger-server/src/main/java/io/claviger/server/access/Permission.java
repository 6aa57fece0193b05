package io.claviger.server.access;

import io.claviger.internal.text.StrayCharacters;
import io.claviger.internal.text.TypoSuggester;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The roles of an identity for the names that match a pattern.
 *
 * @param pattern an exact name, or a prefix and {@code *}
 * @param line the line of the pattern in the access file, from 1; 0 if it is in no file
 */
public record Permission(String pattern, Set<AccessRole> roles, int line) {
    /** The maximum length of a pattern, in characters. */
    public static final int MAX_PATTERN_LENGTH = 512;

    private static final String ROLES = "The roles are lock, read, write and admin";

    /** @throws IllegalArgumentException if the pattern is invalid, or there is no role */
    public Permission {
        checkPattern(pattern);
        if (roles.isEmpty()) {
            throw new IllegalArgumentException("the pattern " + StrayCharacters.quoted(pattern)
                    + " has no role. Patterns only add roles and never deny, so add a role or remove the pattern");
        }
        roles = Collections.unmodifiableSet(EnumSet.copyOf(roles));
    }

    /**
     * Reads a list of roles.
     *
     * @throws IllegalArgumentException if a role is unknown or repeated
     */
    public static Set<AccessRole> roles(List<String> words) {
        Set<AccessRole> roles = EnumSet.noneOf(AccessRole.class);
        for (String word : words) {
            if (!roles.add(role(word))) {
                throw new IllegalArgumentException("the role " + role(word).word() + " appears twice. Remove one");
            }
        }
        return roles;
    }

    /**
     * Reads a role.
     *
     * @throws IllegalArgumentException if the role is unknown
     */
    public static AccessRole role(String word) {
        return AccessRole.of(StrayCharacters.trim(word))
                .orElseThrow(() -> new IllegalArgumentException("unknown role " + StrayCharacters.quoted(word) + "."
                        + TypoSuggester.didYouMean(
                                Arrays.stream(AccessRole.values())
                                        .map(AccessRole::word)
                                        .toList(),
                                word)
                        + " " + ROLES));
    }

    private static void checkPattern(String pattern) {
        if (pattern.isEmpty()) {
            throw new IllegalArgumentException("a pattern is empty. Write a name, or a prefix and *, in quotes");
        }
        String subject = "the pattern " + StrayCharacters.quoted(pattern);
        if (pattern.length() > MAX_PATTERN_LENGTH) {
            throw new IllegalArgumentException(
                    subject + " is longer than " + MAX_PATTERN_LENGTH + " characters. Write a prefix and *");
        }
        StrayCharacters.describe(pattern).ifPresent(stray -> {
            throw new IllegalArgumentException(subject + " " + stray + ". Write only the name, or a prefix and *");
        });
        if (pattern.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(subject + " has a control character. Remove it");
        }
        int star = pattern.indexOf('*');
        if (star >= 0 && star < pattern.length() - 1) {
            throw new IllegalArgumentException(
                    subject + " has a * before its end. A pattern is a name, or a prefix and one *, such as billing/*");
        }
        if (pattern.startsWith("!")) {
            throw new IllegalArgumentException(
                    subject + " begins with !, but patterns never deny. List only the names that are allowed");
        }
    }

    /** Returns whether this permission grants a role, by itself or by a role that includes it. */
    public boolean grants(AccessRole role) {
        return roles.stream().anyMatch(given -> given.includes(role));
    }

    /** Returns whether the pattern matches a name. */
    public boolean matches(String name) {
        return isPrefix() ? name.startsWith(stem()) : name.equals(pattern);
    }

    /** Returns whether the pattern ends with {@code *}. */
    public boolean isPrefix() {
        return pattern.endsWith("*");
    }

    /** Returns the pattern without its {@code *}. */
    public String stem() {
        return isPrefix() ? pattern.substring(0, pattern.length() - 1) : pattern;
    }
}
