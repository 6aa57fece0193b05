package io.claviger.server.access;

import io.claviger.internal.StrayCharacters;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * An entry of the access file: a name, its credentials, its permissions and its limits. Immutable. It knows nothing of
 * derived names.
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
    private final Map<Role, NameSet> names = new EnumMap<>(Role.class);

    /**
     * The ways in which a client proves an identity.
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
    }

    /** The most that an identity may have at once. Each limit is at least 1, or {@link #UNLIMITED}. */
    public record Limits(long sessions, long claims, long recordBytes) {
        /** The value of a limit that the file does not set. */
        public static final long UNLIMITED = Long.MAX_VALUE;

        /** No limits. */
        public static final Limits NONE = new Limits(UNLIMITED, UNLIMITED, UNLIMITED);
    }

    /** @throws IllegalArgumentException if the name is invalid */
    public Identity(String name, Credentials credentials, List<Permission> permissions, Limits limits) {
        this.name = checkName(name);
        this.credentials = credentials;
        this.permissions = List.copyOf(permissions);
        this.limits = limits;
        for (Role role : Role.values()) {
            names.put(
                    role,
                    new NameSet(permissions.stream().filter(p -> p.gives(role)).toList()));
        }
    }

    /** Returns an identity with {@code admin} on {@code *}, and without credentials and limits. */
    public static Identity administrator(String name) {
        return new Identity(name, Credentials.NONE, List.of(new Permission("*", Set.of(Role.ADMIN), 0)), Limits.NONE);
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

    public Limits limits() {
        return limits;
    }

    /** Returns whether this identity has a role for a name, or a role that includes it. Allocates nothing. */
    public boolean may(Role role, String name) {
        return names(role).contains(name);
    }

    /** Returns whether this identity has a role on {@code *}. */
    public boolean mayAll(Role role) {
        return names(role).containsAll();
    }

    /** Returns whether this identity has a role for any name. */
    public boolean maySome(Role role) {
        return !names(role).isEmpty();
    }

    /** Returns the first permission that gives a role for a name; empty if {@link #may} is false. */
    public Optional<Permission> permissionFor(Role role, String name) {
        return permissions.stream()
                .filter(permission -> permission.gives(role) && permission.matches(name))
                .findFirst();
    }

    private NameSet names(Role role) {
        return Objects.requireNonNull(names.get(role));
    }

    /** Returns the name. */
    @Override
    public String toString() {
        return name;
    }
}
