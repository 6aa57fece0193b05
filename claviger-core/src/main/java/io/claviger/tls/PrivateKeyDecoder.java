package io.claviger.tls;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Decodes private keys in the three formats that OpenSSL has used. The JDK itself reads only PKCS #8. */
final class PrivateKeyDecoder {
    private static final String PKCS8_LABEL = "PRIVATE KEY";
    private static final byte[] CHALLENGE = {'c', 'l', 'a', 'v', 'i', 'g', 'e', 'r'};
    private static final byte[] VERSION_0 = {0x02, 0x01, 0x00};

    private PrivateKeyDecoder() {}

    /** Returns the key, or null if its type differs from that of the certificate. */
    static @Nullable PrivateKey decode(String label, byte[] der, X509Certificate certificate) {
        PublicKey publicKey = certificate.getPublicKey();
        try {
            byte[] pkcs8 = label.equals(PKCS8_LABEL) ? der : toPkcs8(der, publicKey.getEncoded());
            return KeyFactory.getInstance(publicKey.getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        } catch (GeneralSecurityException | IndexOutOfBoundsException otherKind) {
            return null;
        }
    }

    static boolean matches(PrivateKey key, X509Certificate certificate) {
        PublicKey publicKey = certificate.getPublicKey();
        if (key instanceof RSAKey own && publicKey instanceof RSAKey certified) {
            return own.getModulus().equals(certified.getModulus());
        }
        try {
            Signature signature =
                    Signature.getInstance(publicKey.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "EdDSA");
            signature.initSign(key);
            signature.update(CHALLENGE);
            byte[] signed = signature.sign();
            signature.initVerify(publicKey);
            signature.update(CHALLENGE);
            return signature.verify(signed);
        } catch (GeneralSecurityException otherKind) {
            return false;
        }
    }

    /**
     * Converts a key from the older formats PKCS #1 and SEC 1 to PKCS #8 (RFC 5958). PKCS #8 has the same bytes, after
     * the identifiers of the algorithm and the curve. The public key of the certificate contains these identifiers in
     * the same encoding (RFC 5280).
     */
    private static byte[] toPkcs8(byte[] key, byte[] publicKey) {
        int algorithm = bodyStart(publicKey, 0);
        int algorithmEnd = bodyStart(publicKey, algorithm) + bodyLength(publicKey, algorithm);
        return DerEncoder.element(
                DerEncoder.SEQUENCE,
                VERSION_0,
                Arrays.copyOfRange(publicKey, algorithm, algorithmEnd),
                DerEncoder.element(DerEncoder.OCTET_STRING, key));
    }

    private static int bodyStart(byte[] der, int element) {
        int length = der[element + 1] & 0xff;
        return element + 2 + (length < 0x80 ? 0 : length & 0x7f);
    }

    private static int bodyLength(byte[] der, int element) {
        int length = der[element + 1] & 0xff;
        if (length < 0x80) {
            return length;
        }
        int value = 0;
        for (byte next : Arrays.copyOfRange(der, element + 2, bodyStart(der, element))) {
            value = (value << 8) | (next & 0xff);
        }
        return value;
    }
}
