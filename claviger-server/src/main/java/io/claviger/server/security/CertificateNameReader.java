package io.claviger.server.security;

import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/** Reads the names of a client from its verified certificate. */
final class CertificateNameReader {
    /** The types of alternative names (RFC 5280, 4.2.1.6). */
    private static final Integer DNS = 2;

    private static final Integer URI = 6;

    private CertificateNameReader() {}

    /** Returns the URIs and DNS names in their order, or the common names if there are none; empty without a certificate. */
    static List<String> of(List<? extends Certificate> chain) {
        try {
            return !chain.isEmpty() && chain.get(0) instanceof X509Certificate own ? of(own) : List.of();
        } catch (CertificateParsingException | InvalidNameException unusable) {
            return List.of();
        }
    }

    private static List<String> of(X509Certificate certificate)
            throws CertificateParsingException, InvalidNameException {
        List<String> names = new ArrayList<>();
        Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
        for (List<?> name : alternatives == null ? List.<List<?>>of() : alternatives) {
            if ((DNS.equals(name.get(0)) || URI.equals(name.get(0))) && name.get(1) instanceof String text) {
                names.add(text);
            }
        }
        if (names.isEmpty()) {
            for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                if (part.getType().equalsIgnoreCase("CN") && part.getValue() instanceof String text) {
                    names.add(text);
                }
            }
        }
        return names;
    }
}
