package io.claviger.server.security;

import io.claviger.internal.text.SecretMasker;
import io.claviger.server.access.ReloadingAccessFile;
import io.claviger.tls.BadSecurityFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a server for TLS, passwords and identities. Immutable. By default, the server uses plain text and accepts every
 * client. This class contains only the names of the files; {@link ConnectionSecurityGuard#open} reads them.
 *
 * <p>Example:
 *
 * <pre>{@code
 * Security security = Security.builder()
 *         .tls(Path.of("server.pem"), Path.of("server.key"))
 *         .passwordFile(Path.of("password"))
 *         .build();
 * }</pre>
 */
public final class Security {
    private static final Security NONE = builder().build();

    private final @Nullable TlsFiles tls;
    private final @Nullable Password password;
    private final @Nullable Path passwordFile;
    private final @Nullable Path accessFile;
    private final TrustedProxies proxies;
    private final boolean insecure;
    private final boolean distinguishesUsers;

    private Security(Builder builder) {
        Path certificate = builder.certificate;
        Path key = builder.key;
        this.tls = certificate == null || key == null
                ? null
                : new TlsFiles(certificate, key, builder.clientCa, builder.clientsOfSystem);
        this.password = builder.password;
        this.passwordFile = builder.passwordFile;
        this.accessFile = builder.accessFile;
        this.proxies = builder.proxies;
        this.insecure = builder.insecure;
        this.distinguishesUsers = builder.distinguishesUsers;
    }

    /** Returns the settings without TLS and without a password. */
    public static Security none() {
        return NONE;
    }

    /** Returns a builder that starts with the settings of {@link #none()}. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns whether connections are encrypted with TLS. */
    public boolean encrypts() {
        return tls != null;
    }

    /** Returns whether clients must authenticate, by a password or a certificate. */
    public boolean authenticates() {
        return hasPassword() || accessFile != null || (tls != null && tls.requiresClientCertificate());
    }

    /** Returns the file with the identities and their roles; empty if every accepted client may do everything. */
    public Optional<Path> accessFile() {
        return Optional.ofNullable(accessFile);
    }

    /** Returns the file with the CAs or the certificates of clients; empty if there is none. */
    public Optional<Path> clientCa() {
        return Optional.ofNullable(tls).map(TlsFiles::clientCa);
    }

    /** Returns the proxies that may name the client of an HTTP request. */
    public TrustedProxies trustedProxies() {
        return proxies;
    }

    /** Returns whether the operator accepts gaps in the protection; see {@link Builder#insecure}. */
    public boolean isInsecure() {
        return insecure;
    }

    /** Returns whether a client's user decides its roles; see {@link Builder#distinguishLocalUsers}. */
    boolean distinguishesLocalUsers() {
        return distinguishesUsers && !insecure && !authenticates();
    }

    /** Returns whether the server has a shared password. */
    public boolean hasPassword() {
        return password != null || passwordFile != null;
    }

    /**
     * Returns which protection is missing for a listener that other machines can reach: {@code encryption},
     * {@code authentication}, or both; empty if nothing is missing.
     */
    public Optional<String> missingBeyondLoopback() {
        List<String> missing = new ArrayList<>();
        if (!encrypts()) {
            missing.add("encryption");
        }
        if (!authenticates()) {
            missing.add("authentication");
        }
        return missing.isEmpty() ? Optional.empty() : Optional.of(String.join(" and ", missing));
    }

    @Nullable
    TlsFiles tls() {
        return tls;
    }

    /** Returns the password, which may come from a file; null if there is none. */
    @Nullable
    Password loadPassword() throws BadSecurityFileException {
        return passwordFile == null ? password : Password.read(passwordFile);
    }

    /** Reads the access file; null if there is none. */
    @Nullable
    ReloadingAccessFile loadAccess() throws BadSecurityFileException {
        return accessFile == null ? null : ReloadingAccessFile.open(accessFile, tls != null && tls.clientCa() != null);
    }

    /** Returns the settings, without secrets. */
    @Override
    public String toString() {
        String shownPassword = !hasPassword()
                ? "none"
                : passwordFile == null ? "set" : "in " + SecretMasker.passwordFile(passwordFile);
        return "Security[tls=" + (tls == null ? "none" : tls) + ", password=" + shownPassword
                + (accessFile == null ? "" : ", access=" + accessFile) + "]";
    }

    /** Builds a {@link Security}. Not thread-safe. */
    public static final class Builder {
        private @Nullable Path certificate;
        private @Nullable Path key;
        private @Nullable Path clientCa;
        private boolean clientsOfSystem;
        private @Nullable Password password;
        private @Nullable Path passwordFile;
        private @Nullable Path accessFile;
        private TrustedProxies proxies = TrustedProxies.NONE;
        private boolean insecure;
        private boolean distinguishesUsers;

        private Builder() {}

        /**
         * Sets the server's certificate, which enables TLS.
         *
         * @param chain a PEM file with the certificate, followed by the intermediate certificates up to an authority
         *     that clients trust
         * @param privateKey a PEM file with the private key, not encrypted
         */
        public Builder tls(Path chain, Path privateKey) {
            this.certificate = chain;
            this.key = privateKey;
            return this;
        }

        /**
         * Requires a client certificate that is signed by one of the authorities in this PEM file. Needs {@link #tls}.
         */
        public Builder clientCa(Path authorities) {
            this.clientCa = authorities;
            this.clientsOfSystem = false;
            return this;
        }

        /**
         * Requires a client certificate that is signed by an authority which this Java runtime trusts. Needs
         * {@link #tls}. Anyone can get such a certificate, so use this together with a password.
         */
        public Builder clientCertificatesOfSystem() {
            this.clientsOfSystem = true;
            this.clientCa = null;
            return this;
        }

        /**
         * Sets the password that clients must send. They may leave out blanks and quotation marks around it. Line ends
         * around it are ignored.
         *
         * @throws IllegalArgumentException if the text is empty, too long or has control characters; the message does
         *     not contain the text
         */
        public Builder password(String text) {
            this.password = Password.of(text);
            this.passwordFile = null;
            return this;
        }

        /**
         * Sets a file with the password, which is read at the start of the server. Its content is read like the text of
         * {@link #password}.
         */
        public Builder passwordFile(Path file) {
            this.passwordFile = file;
            this.password = null;
            return this;
        }

        /**
         * Sets a file with identities, their roles and their limits. Every client must then authenticate as an
         * identity, or send the shared {@link #password}. The server reloads the file when it changes.
         */
        public Builder accessFile(Path file) {
            this.accessFile = file;
            return this;
        }

        /** Sets the proxies that may name the client of an HTTP request. By default, there are none. */
        public Builder trustedProxies(TrustedProxies trusted) {
            this.proxies = trusted;
            return this;
        }

        /**
         * Sets whether a server without credentials serves the clients of any proxy. By default, it serves only those
         * of {@link #trustedProxies}, because a proxy opens a listener on loopback to other machines.
         */
        public Builder insecure(boolean acceptsGaps) {
            this.insecure = acceptsGaps;
            return this;
        }

        /**
         * Lets only root, the server's user and its group have all roles, as {@code claviger serve} does. Other users get the
         * role {@code lock}. It has no effect with credentials or {@link #insecure}, and needs Linux and native access.
         */
        public Builder distinguishLocalUsers() {
            this.distinguishesUsers = true;
            return this;
        }

        /**
         * Returns the settings.
         *
         * @throws IllegalArgumentException if client certificates are required without TLS
         */
        public Security build() {
            if ((clientCa != null || clientsOfSystem) && certificate == null) {
                throw new IllegalArgumentException("client certificates need TLS");
            }
            return new Security(this);
        }
    }
}
