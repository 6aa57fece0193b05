package io.claviger.cli.handle;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.claviger.cli.output.LockFormatter;
import io.claviger.client.RemoteConfig;
import io.claviger.engine.OwnerKey;
import io.claviger.internal.text.UrlEncodedFields;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * The secret with which later commands renew and release the lock of {@code claviger acquire}. It is complete before the
 * lock is requested, and never changes.
 *
 * <p>A server needs only the id. But it gives the same response for a lock that has ended, for a damaged id, and for an id
 * of another identity or server. The checksum and the other fields tell these cases apart.
 *
 * @param name the name of the lock, for messages
 * @param identity the identity that has requested the lock; empty if it has no name
 * @param servers the addresses that it has used. They are only compared: a file must not decide who gets a password
 */
public record LockHandle(OwnerKey id, String name, String identity, List<String> servers) {
    static final String PREFIX = "claviger-handle.";

    private static final int FORMAT = 1;

    /** Returns the addresses of a client's servers, as a handle has them. */
    public static List<String> serversOf(RemoteConfig config) {
        return config.servers().stream()
                .map(server -> server.toString().toLowerCase(Locale.ROOT))
                .toList();
    }

    /**
     * Parses a {@link #line()}.
     *
     * @throws IllegalArgumentException with the problem of its file. It quotes nothing, since most of the secret may be there
     */
    static LockHandle parse(String line) {
        if (!line.contains(PREFIX)) {
            throw new IllegalArgumentException("has no handle");
        }
        String checked = line.substring(0, line.lastIndexOf('.'));
        if (!checked.startsWith(PREFIX) || !line.equals(withChecksum(checked))) {
            throw new IllegalArgumentException("has a damaged handle");
        }
        try {
            UrlEncodedFields fields =
                    UrlEncodedFields.read(Base64.getUrlDecoder().decode(checked.substring(PREFIX.length())), FORMAT);
            return new LockHandle(
                    OwnerKey.parse(fields.text("id")).orElseThrow(IllegalArgumentException::new),
                    fields.text("name"),
                    fields.text("identity"),
                    fields.all("server"));
        } catch (IllegalArgumentException otherFormat) {
            throw new IllegalArgumentException("has a handle that needs a newer version of claviger", otherFormat);
        }
    }

    /** Returns the stored form, without a line end. No shell and no YAML changes its characters. */
    String line() {
        UrlEncodedFields fields = UrlEncodedFields.ofFormat(FORMAT)
                .add("id", id.text())
                .add("name", name)
                .add("identity", identity);
        servers.forEach(server -> fields.add("server", server));
        byte[] bytes = fields.encoded().getBytes(UTF_8);
        return withChecksum(PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes));
    }

    private static String withChecksum(String text) {
        CRC32 checksum = new CRC32();
        checksum.update(text.getBytes(UTF_8));
        return text + "." + HexFormat.of().toHexDigits((int) checksum.getValue());
    }

    /** Describes the difference if a client has another identity, and so cannot find the lock. */
    public Optional<String> otherIdentity(String ofClient) {
        return identity.equals(ofClient)
                ? Optional.empty()
                : Optional.of("the handle belongs to " + describe(identity) + ", not to " + describe(ofClient));
    }

    private static String describe(String identity) {
        return identity.isEmpty() ? "a client without an identity" : "the identity " + LockFormatter.quoted(identity);
    }

    /** Describes the difference if a client has none of the addresses. It may still have reached the same server. */
    public Optional<String> otherServer(RemoteConfig config) {
        List<String> ofClient = serversOf(config);
        return Collections.disjoint(servers, ofClient)
                ? Optional.of("the handle is from " + String.join(",", servers) + ", and " + String.join(",", ofClient)
                        + " does not know it")
                : Optional.empty();
    }
}
