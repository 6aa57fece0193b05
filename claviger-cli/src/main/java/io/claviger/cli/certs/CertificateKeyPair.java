package io.claviger.cli.certs;

import io.claviger.tls.DerEncoder;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import javax.security.auth.x500.X500Principal;

/**
 * A certificate with its private key. The JDK reads certificates, but has no public API to make them. So this class
 * writes them in the form of RFC 5280, with keys on the curve P-256.
 */
record CertificateKeyPair(X509Certificate certificate, PrivateKey key) {
    /**
     * How long a certificate is valid by default. An expired certificate stops all jobs. A shorter time would protect little: the
     * key of the CA, which could renew a certificate, is usually on the same disk.
     */
    static final Duration VALIDITY = Duration.ofDays(3_650);

    /** Certificates are valid from this long before now, because the clocks of other hosts may be late. */
    private static final Duration TOLERANCE = Duration.ofDays(1);

    /** The tolerance takes no more than a tenth of a short validity. */
    private static final int TOLERANCE_DIVISOR = 10;

    private static final int SERIAL_BITS = 120;
    private static final int YEAR_OF_LONG_TIMES = 2050;
    private static final byte[] VERSION_3 = hex("a003020102");
    private static final byte[] ECDSA_WITH_SHA256 = hex("300a06082a8648ce3d040302");
    private static final byte[] CRITICAL = hex("0101ff");

    /** The numbers of the extensions, as in RFC 5280, section 4.2.1. */
    private static final int SUBJECT_KEY = 14;

    private static final int KEY_USAGE = 15;
    private static final int ALTERNATIVE_NAMES = 17;
    private static final int BASIC_CONSTRAINTS = 19;
    private static final int AUTHORITY_KEY = 35;
    private static final int EXTENDED_KEY_USAGE = 37;

    /** Creates a CA, which signs the certificates of servers. */
    static CertificateKeyPair newCa() throws GeneralSecurityException {
        return selfSigned(
                "CN=Claviger authority",
                extension(BASIC_CONSTRAINTS, true, hex("30030101ff")),
                // It signs certificates and revocation lists.
                extension(KEY_USAGE, true, hex("03020106")));
    }

    /**
     * Creates the certificate of clients. It is its own CA, so a port that trusts only the other CA does not accept it.
     */
    static CertificateKeyPair client() throws GeneralSecurityException {
        return selfSigned("CN=Claviger client", signs(), uses("2"));
    }

    /** Creates the certificate of servers, signed by this CA. */
    CertificateKeyPair server(SubjectAltNames hosts, Duration validity) throws GeneralSecurityException {
        KeyPair pair = newKeys();
        return new CertificateKeyPair(certify(pair.getPublic(), hosts, validity), pair.getPrivate());
    }

    /** Signs a certificate of servers for an existing key. */
    X509Certificate certify(PublicKey subject, SubjectAltNames hosts, Duration validity)
            throws GeneralSecurityException {
        return sign(
                new X500Principal("CN=Claviger server"),
                subject,
                certificate.getSubjectX500Principal(),
                key,
                validity,
                signs(),
                // The nodes of a cluster are also clients of each other.
                uses("12"),
                extension(ALTERNATIVE_NAMES, false, hosts.encoded()),
                extension(
                        AUTHORITY_KEY,
                        false,
                        DerEncoder.element(DerEncoder.SEQUENCE, keyId(0x80, certificate.getPublicKey()))));
    }

    /** Returns for how long a certificate is valid, from its start. */
    @SuppressWarnings("JavaUtilDate") // X509Certificate returns a java.util.Date.
    static Duration validity(X509Certificate certificate) {
        return Duration.between(
                        certificate.getNotBefore().toInstant(),
                        certificate.getNotAfter().toInstant())
                .plusSeconds(1);
    }

    /** Returns the certificate as the text of a PEM file. */
    String certificatePem() throws GeneralSecurityException {
        return pem(certificate);
    }

    static String pem(X509Certificate certificate) throws GeneralSecurityException {
        return pem("CERTIFICATE", certificate.getEncoded());
    }

    /** Returns the private key as the text of a PEM file. */
    String keyPem() {
        return pem("PRIVATE KEY", key.getEncoded());
    }

    /** The default text of a record would contain the key. */
    @Override
    public String toString() {
        return "Identity[" + certificate.getSubjectX500Principal() + "]";
    }

    private static String pem(String label, byte[] der) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n";
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private static CertificateKeyPair selfSigned(String name, byte[]... extensions) throws GeneralSecurityException {
        KeyPair pair = newKeys();
        X500Principal self = new X500Principal(name);
        return new CertificateKeyPair(
                sign(self, pair.getPublic(), self, pair.getPrivate(), VALIDITY, extensions), pair.getPrivate());
    }

    private static X509Certificate sign(
            X500Principal name,
            PublicKey subject,
            X500Principal issuer,
            PrivateKey issuerKey,
            Duration validity,
            byte[]... extensions)
            throws GeneralSecurityException {
        byte[][] all = Arrays.copyOf(extensions, extensions.length + 1);
        all[extensions.length] = extension(SUBJECT_KEY, false, keyId(DerEncoder.OCTET_STRING, subject));
        // Clients that limit the validity count the tolerance too, and the last second.
        Instant start = Instant.now().minus(Collections.min(List.of(TOLERANCE, validity.dividedBy(TOLERANCE_DIVISOR))));
        byte[] content = DerEncoder.element(
                DerEncoder.SEQUENCE,
                VERSION_3,
                DerEncoder.element(DerEncoder.INTEGER, new BigInteger(SERIAL_BITS, new SecureRandom()).toByteArray()),
                ECDSA_WITH_SHA256,
                issuer.getEncoded(),
                DerEncoder.element(
                        DerEncoder.SEQUENCE,
                        time(start),
                        time(start.plus(validity).minusSeconds(1))),
                name.getEncoded(),
                subject.getEncoded(),
                DerEncoder.element(0xa3, DerEncoder.element(DerEncoder.SEQUENCE, all)));
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(issuerKey);
        signature.update(content);
        byte[] certificate =
                DerEncoder.element(DerEncoder.SEQUENCE, content, ECDSA_WITH_SHA256, bits(signature.sign()));
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(certificate));
    }

    private static byte[] time(Instant instant) {
        boolean isLong = instant.atZone(ZoneOffset.UTC).getYear() >= YEAR_OF_LONG_TIMES;
        String text = DateTimeFormatter.ofPattern(isLong ? "yyyyMMddHHmmss'Z'" : "yyMMddHHmmss'Z'")
                .withZone(ZoneOffset.UTC)
                .format(instant);
        return DerEncoder.element(isLong ? 0x18 : 0x17, text.getBytes(StandardCharsets.US_ASCII));
    }

    private static byte[] extension(int number, boolean critical, byte[] value) {
        byte[] id = DerEncoder.element(0x06, new byte[] {0x55, 0x1d, (byte) number});
        return DerEncoder.element(
                DerEncoder.SEQUENCE,
                id,
                critical ? CRITICAL : new byte[0],
                DerEncoder.element(DerEncoder.OCTET_STRING, value));
    }

    /** Returns the extension of a key that signs handshakes. */
    private static byte[] signs() {
        return extension(KEY_USAGE, true, hex("03020780"));
    }

    /** @param purposes 1 = server, 2 = client */
    private static byte[] uses(String purposes) {
        return extension(
                EXTENDED_KEY_USAGE,
                false,
                DerEncoder.element(
                        DerEncoder.SEQUENCE,
                        purposes.chars()
                                .mapToObj(purpose -> hex("06082b0601050507030" + (char) purpose))
                                .toArray(byte[][]::new)));
    }

    /** Returns a short name of a key, by which programs find the right CA. */
    private static byte[] keyId(int tag, PublicKey key) throws GeneralSecurityException {
        byte[] digest = MessageDigest.getInstance("SHA-256").digest(key.getEncoded());
        return DerEncoder.element(tag, Arrays.copyOf(digest, 20));
    }

    private static byte[] bits(byte[] bytes) {
        return DerEncoder.element(DerEncoder.BIT_STRING, new byte[] {0}, bytes);
    }

    private static byte[] hex(String text) {
        return HexFormat.of().parseHex(text);
    }
}
