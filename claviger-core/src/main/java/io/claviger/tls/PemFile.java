package io.claviger.tls;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A PEM file with certificates or a private key. Text between its blocks is ignored. */
public final class PemFile {
    private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([A-Z0-9 ]{1,64})-----");
    private static final String CERTIFICATE = "CERTIFICATE";

    private final String what;
    private final Path file;
    private final List<PemBlock> blocks = new ArrayList<>();

    private record PemBlock(String label, String body) {}

    /**
     * Parses the content of a file.
     *
     * @param what the kind of file, for error messages
     * @param file the path of the file, for error messages
     * @param content the content of the file
     * @throws BadSecurityFileException if the content is not PEM
     */
    public PemFile(String what, Path file, String content) throws BadSecurityFileException {
        this.what = what;
        this.file = file;
        Matcher begin = BEGIN.matcher(content);
        int from = 0;
        while (begin.find(from)) {
            String label = begin.group(1);
            int end = content.indexOf("-----END " + label + "-----", begin.end());
            if (end < 0) {
                throw invalid("is cut off: there is no end of its block " + label);
            }
            blocks.add(new PemBlock(label, content.substring(begin.end(), end)));
            from = end;
        }
        if (blocks.isEmpty()) {
            throw invalid("is not PEM: no line of it is '-----BEGIN …-----'");
        }
    }

    /**
     * Reads a file.
     *
     * @param what the kind of file, for error messages
     * @param file the path of the file
     * @throws BadSecurityFileException if the file cannot be read, or is not PEM
     */
    public static PemFile read(String what, Path file) throws BadSecurityFileException {
        return new PemFile(what, file, new String(SmallFileReader.read(what, file), StandardCharsets.ISO_8859_1));
    }

    /** Returns all the certificates in the order of the file. There is at least one. */
    public X509Certificate[] certificates() throws BadSecurityFileException {
        List<X509Certificate> certificates = new ArrayList<>();
        for (PemBlock block : blocks) {
            if (block.label.equals(CERTIFICATE)) {
                certificates.add(certificate(block));
            }
        }
        if (certificates.isEmpty()) {
            throw invalid("has no certificate but " + labels());
        }
        return certificates.toArray(new X509Certificate[0]);
    }

    /** Returns the private key. It must belong to the certificate. */
    public PrivateKey privateKey(X509Certificate certificate) throws BadSecurityFileException {
        for (PemBlock block : blocks) {
            if (block.label.endsWith("PRIVATE KEY")) {
                if (block.label.startsWith("ENCRYPTED") || block.body.contains("ENCRYPTED")) {
                    throw invalid("is encrypted, which is not supported; 'openssl pkey' can decrypt it");
                }
                PrivateKey key = PrivateKeyDecoder.decode(block.label, der(block), certificate);
                if (key == null || !PrivateKeyDecoder.matches(key, certificate)) {
                    throw invalid("does not fit the certificate");
                }
                return key;
            }
        }
        throw invalid("has no private key but " + labels());
    }

    private X509Certificate certificate(PemBlock block) throws BadSecurityFileException {
        try {
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der(block)));
        } catch (CertificateException broken) {
            throw invalid("has a certificate that cannot be understood");
        }
    }

    private byte[] der(PemBlock block) throws BadSecurityFileException {
        try {
            return Base64.getMimeDecoder().decode(block.body);
        } catch (IllegalArgumentException broken) {
            throw invalid("is not PEM: a block is not base 64");
        }
    }

    private String labels() {
        return String.join(
                ", ", blocks.stream().map(PemBlock::label).distinct().limit(3).toList());
    }

    private BadSecurityFileException invalid(String problem) {
        return new BadSecurityFileException(what, file, problem);
    }
}
