package io.claviger.server.access;

import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.SmallFileReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The content of an access file. Immutable. Each lookup takes constant time. */
public final class AccessRules {
    /** The maximum size of a file. */
    public static final int MAX_BYTES = 1024 * 1024;

    /** The maximum number of identities in a file. */
    public static final int MAX_IDENTITIES = 1_000;

    /** The maximum number of patterns of an identity. */
    public static final int MAX_PATTERNS = 100;

    static final String HASH_PREFIX = "sha256:";

    private static final int CHECKSUM_DIGITS = 12;
    private static final Identity DEFAULT_SHARED = Identity.administrator(Identity.SHARED);

    private final List<Identity> identities;
    private final String checksum;
    private final boolean hasOnlyReaders;
    private final Map<String, Identity> byName = new HashMap<>();
    private final Map<String, Identity> byHash = new HashMap<>();
    private final Map<String, Identity> byCertificate = new HashMap<>();
    private final Map<String, Identity> byUser = new HashMap<>();

    private AccessRules(List<Identity> identities, byte[] content) {
        this.identities = List.copyOf(identities);
        this.checksum = sha256(content).substring(0, CHECKSUM_DIGITS);
        this.hasOnlyReaders = identities.stream()
                .noneMatch(identity -> identity.name().equals(Identity.SHARED)
                        || identity.maySome(AccessRole.LOCK)
                        || identity.maySome(AccessRole.WRITE));
        for (Identity identity : identities) {
            byName.put(identity.name(), identity);
            identity.credentials().passwords().forEach(hash -> byHash.put(hash, identity));
            identity.credentials().certificates().forEach(name -> byCertificate.put(certificateKey(name), identity));
            identity.credentials().users().forEach(user -> byUser.put(user, identity));
        }
    }

    /**
     * Reads a file.
     *
     * @param clientCa whether the server verifies client certificates; if not, {@code certificates} is an error
     * @throws BadSecurityFileException if the file cannot be read or is invalid; the message has the line
     */
    public static AccessRules read(Path file, boolean clientCa) throws BadSecurityFileException {
        return parse(file, SmallFileReader.read(AccessYamlReader.FILE_KIND, file), clientCa);
    }

    /** Like {@link #read}, with the given content. The path is only for messages. */
    public static AccessRules parse(Path file, byte[] content, boolean clientCa) throws BadSecurityFileException {
        return new AccessRules(new AccessFileParser(new AccessYamlReader(file), clientCa).identities(content), content);
    }

    /** Returns a password as the file stores it: {@code sha256:} and 64 hexadecimal digits. */
    public static String hash(byte[] password) {
        return HASH_PREFIX + sha256(password);
    }

    /** Like {@link #hash(byte[])}, for the UTF-8 of a text. */
    public static String hash(String password) {
        return hash(password.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the identities in the order of the file. */
    public List<Identity> identities() {
        return identities;
    }

    /** Returns the first 12 digits of the file's SHA-256, as {@code sha256sum} prints it. */
    public String checksum() {
        return checksum;
    }

    /** Returns the entry with this name. */
    public Optional<Identity> byName(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    /** Returns the identity with this password. The lookup compares hashes, so its time reveals no password. */
    public Optional<Identity> byPassword(byte[] password) {
        return byPasswordHash(hash(password));
    }

    /** Returns the identity that has the password with this {@link #hash}. */
    public Optional<Identity> byPasswordHash(String hash) {
        return Optional.ofNullable(byHash.get(hash));
    }

    /** Returns the identity with this URI, DNS name or common name. The case matters only in names with a colon. */
    public Optional<Identity> byCertificate(String name) {
        return Optional.ofNullable(byCertificate.get(certificateKey(name)));
    }

    /** Returns the identity of a user of the Unix socket. */
    public Optional<Identity> byUser(String user) {
        return Optional.ofNullable(byUser.get(user));
    }

    /** Returns the identity of the shared password: the entry {@code shared}, or else an administrator. */
    public Identity shared() {
        return byName.getOrDefault(Identity.SHARED, DEFAULT_SHARED);
    }

    /** Returns whether no entry can lock or write, or restricts the shared password. */
    boolean hasOnlyReaders() {
        return hasOnlyReaders;
    }

    /** Returns whether any identity has {@code users}. */
    public boolean hasUsers() {
        return !byUser.isEmpty();
    }

    /** Returns whether any identity has {@code certificates}. */
    public boolean hasCertificates() {
        return !byCertificate.isEmpty();
    }

    /** Converts only ASCII names to lower case, because the Kelvin sign would otherwise become a {@code k}. */
    static String certificateKey(String name) {
        return name.chars().allMatch(c -> c != ':' && c < 0x80) ? name.toLowerCase(Locale.ROOT) : name;
    }

    private static String sha256(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError("every JDK has SHA-256", impossible);
        }
    }
}
