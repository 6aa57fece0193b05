package io.claviger.server.access;

import io.claviger.internal.text.StrayCharacters;
import io.claviger.internal.text.TypoSuggester;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the access file: a name, its credentials, its permissions and its limits. Immutable. Its roles do
 * not cover derived names.
 */
public final class Identity {
    /** The name of the identity that has the password of {@code --password-file}. */
    public static final String SHARED = "shared";

    /** Names appear in labels, in the log and in metrics, so they have no blank, colon or control character. */
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

    private final String name;
    private final Credentials credentials;
    private final List<Permission> permissions;
    private final Limits limits;
    private final long rolesDigest;
    private final Map<AccessRole, NamePatternMatcher> names = new EnumMap<>(AccessRole.class);

    /** Null until the first listing. */
    private volatile @Nullable VisibleNameRanges visibleRanges;

    /**
     * The credentials with which a client authenticates as an identity.
     *
     * @param passwords the results of {@link AccessRules#hash}
     * @param certificates names in client certificates
     * @param users users of the Unix socket
     */
    public record Credentials(List<String> passwords, List<String> certificates, List<String> users) {
        /** No credentials. */
        public static final Credentials NONE = new Credentials(List.of(), List.of(), List.of());

        /** Copies the lists. */
        public Credentials {
            passwords = List.copyOf(passwords);
            certificates = List.copyOf(certificates);
            users = List.copyOf(users);
        }

        /**
         * Returns a name if it can match a client as it is written.
         *
         * @param kind {@code certificate} or {@code user}
         * @throws IllegalArgumentException otherwise
         */
        public static String checkName(String kind, String name) {
            String subject = "the " + kind + " " + StrayCharacters.quoted(name);
            StrayCharacters.describe(name).ifPresent(stray -> {
                throw new IllegalArgumentException(subject + " " + stray + ". Write only the name");
            });
            if (name.isEmpty() || name.chars().anyMatch(c -> c == '*' || c == ',' || Character.isISOControl(c))) {
                throw new IllegalArgumentException(subject + " is not one exact name. List each name, as in [a, b]");
            }
            if (name.matches("(?i)(CN=|DNS:|URI:).*")) {
                throw new IllegalArgumentException(subject + " begins with its type. Write only the name");
            }
            return name;
        }
    }

    /** The maximum that an identity may use at one time. Each limit is at least 1, or {@link #UNLIMITED}. */
    public record Limits(long sessions, long claims, long recordBytes) {
        /** The value of a limit that the file does not set. */
        public static final long UNLIMITED = Long.MAX_VALUE;

        /** No limits. */
        public static final Limits NONE = new Limits(UNLIMITED, UNLIMITED, UNLIMITED);

        /** Has no leading zero, which older versions of YAML take for an octal number. */
        private static final Pattern AMOUNT = Pattern.compile("([1-9][0-9]{0,17}) ?([A-Za-z]*)");

        private static final String RECORD_BYTES = "record-bytes";
        private static final List<String> NAMES = List.of("sessions", "claims", RECORD_BYTES);

        /** Each unit is 1,024 times the one before it. */
        private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB");

        /**
         * Returns these limits with one of them set.
         *
         * @param name the limit as the file writes it
         * @throws IllegalArgumentException if the name is unknown, or the text is not a valid amount
         */
        public Limits with(String name, String text) {
            if (!NAMES.contains(name)) {
                throw new IllegalArgumentException("unknown limit " + StrayCharacters.quoted(name) + "."
                        + TypoSuggester.didYouMean(NAMES, name) + " The limits are sessions, claims and record-bytes");
            }
            boolean isSize = name.equals(RECORD_BYTES);
            Matcher amount = AMOUNT.matcher(StrayCharacters.trim(text));
            long unit = !amount.matches() ? 0 : amount.group(2).isEmpty() ? 1 : isSize ? bytesOf(amount.group(2)) : 0;
            if (unit == 0 || Long.parseLong(amount.group(1)) > UNLIMITED / unit) {
                throw new IllegalArgumentException(name + " must be "
                        + (isSize
                                ? "a size in B, KiB, MiB or GiB, such as 16MiB"
                                : "a whole number from 1, such as 200")
                        + ". For no limit, leave it out");
            }
            long value = Long.parseLong(amount.group(1)) * unit;
            return new Limits(
                    name.equals("sessions") ? value : sessions,
                    name.equals("claims") ? value : claims,
                    isSize ? value : recordBytes);
        }

        /** Returns the bytes of a unit such as MiB, Mi or MB; 0 if it is unknown. Tools disagree about an M alone. */
        private static long bytesOf(String unit) {
            String word = unit.toUpperCase(Locale.ROOT);
            if (!word.matches("[KMG](I|IB|B)")) {
                return word.equals("B") ? 1 : 0;
            }
            return (long) Math.pow(word.charAt(1) == 'I' ? 1_024 : 1_000, "KMG".indexOf(word.charAt(0)) + 1);
        }

        /** Returns the limits that are set, by their names in the file. */
        public Map<String, Long> byName() {
            List<Long> values = List.of(sessions, claims, recordBytes);
            Map<String, Long> set = new LinkedHashMap<>();
            for (int i = 0; i < NAMES.size(); i++) {
                set.put(NAMES.get(i), values.get(i));
            }
            set.values().removeIf(value -> value == UNLIMITED);
            return set;
        }

        /** Returns the value of a limit as the file writes it, such as {@code 16MiB}. */
        public static String text(String name, long value) {
            int unit =
                    name.equals(RECORD_BYTES) ? Math.min(Long.numberOfTrailingZeros(value) / 10, UNITS.size() - 1) : 0;
            return (value >> (10 * unit)) + (unit == 0 ? "" : UNITS.get(unit));
        }
    }

    /** @throws IllegalArgumentException if the name is invalid */
    public Identity(String name, Credentials credentials, List<Permission> permissions, Limits limits) {
        this.name = checkName(name);
        this.credentials = credentials;
        this.permissions = List.copyOf(permissions);
        this.limits = limits;
        this.rolesDigest = UUID.nameUUIDFromBytes(permissions.stream()
                                .map(each -> each.pattern() + each.roles())
                                .sorted()
                                .collect(Collectors.joining("\n"))
                                .getBytes(StandardCharsets.UTF_8))
                        .getMostSignificantBits()
                >>> 1;
        for (AccessRole role : AccessRole.values()) {
            names.put(
                    role,
                    new NamePatternMatcher(
                            permissions.stream().filter(p -> p.grants(role)).toList()));
        }
    }

    /** Returns an identity with {@code admin} on {@code *}, and without credentials and limits. */
    public static Identity administrator(String name) {
        return new Identity(
                name, Credentials.NONE, List.of(new Permission("*", Set.of(AccessRole.ADMIN), 0)), Limits.NONE);
    }

    /**
     * Returns the name if an identity may have it.
     *
     * @throws IllegalArgumentException otherwise
     */
    public static String checkName(String name) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("invalid identity " + StrayCharacters.quoted(name)
                    + ". Use 1 to 64 of the characters A-Z a-z 0-9 . _ - and begin with a letter or a digit");
        }
        // Such an entry would leave all roles to the shared password, although it seems to reduce them.
        if (name.equalsIgnoreCase(SHARED) && !name.equals(SHARED)) {
            throw new IllegalArgumentException("invalid identity " + StrayCharacters.quoted(name)
                    + ". For the shared password, write " + SHARED + ". Otherwise choose another name");
        }
        return name;
    }

    public String name() {
        return name;
    }

    public Credentials credentials() {
        return credentials;
    }

    /** Returns the permissions in the order of the file. */
    public List<Permission> permissions() {
        return permissions;
    }

    /** Returns a positive number that changes with the permissions, and is the same on every node. */
    public long rolesDigest() {
        return rolesDigest;
    }

    public Limits limits() {
        return limits;
    }

    /** Returns whether this identity has a role for a name, or a role that includes it. Allocates nothing. */
    public boolean may(AccessRole role, String name) {
        return names(role).contains(name);
    }

    /** Returns whether this identity has a role on {@code *}. */
    public boolean mayAll(AccessRole role) {
        return names(role).containsAll();
    }

    /** Returns whether this identity has a role for all names that begin with a prefix. */
    public boolean mayAllUnder(AccessRole role, String prefix) {
        return names(role).containsAllUnder(prefix);
    }

    /** Returns whether this identity has a role for any name. */
    public boolean maySome(AccessRole role) {
        return !names(role).isEmpty();
    }

    /** Returns the first permission that grants a role for a name; empty if {@link #may} is false. */
    public Optional<Permission> permissionFor(AccessRole role, String name) {
        return permissions.stream()
                .filter(permission -> permission.grants(role) && permission.matches(name))
                .findFirst();
    }

    VisibleNameRanges visibleRanges() {
        VisibleNameRanges cached = visibleRanges;
        if (cached == null) {
            cached = VisibleNameRanges.of(permissions);
            visibleRanges = cached;
        }
        return cached;
    }

    private NamePatternMatcher names(AccessRole role) {
        return Objects.requireNonNull(names.get(role));
    }

    /** Returns the name. */
    @Override
    public String toString() {
        return name;
    }
}
