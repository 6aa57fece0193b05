package io.claviger.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Trusts the certificates of a file, but no peer whose own certificate has expired. The JDK alone ignores the dates of
 * a certificate that it trusts directly. Thread-safe.
 */
public final class UnexpiredTrustManager extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager ofJdk;

    /** Creates a manager that trusts these CAs or single certificates. */
    public UnexpiredTrustManager(X509Certificate... trusted) {
        try {
            KeyStore store = KeyStoreFactory.empty();
            for (X509Certificate certificate : trusted) {
                store.setCertificateEntry(String.valueOf(store.size()), certificate);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            this.ofJdk = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
        } catch (GeneralSecurityException | IOException missing) {
            throw new IllegalStateException("every Java runtime can verify certificates", missing);
        }
    }

    /** Checks the dates of the peer's certificate, and returns the manager that checks the rest. */
    private X509ExtendedTrustManager afterDates(X509Certificate[] chain) throws CertificateException {
        chain[0].checkValidity();
        return ofJdk;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        afterDates(chain).checkClientTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        afterDates(chain).checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        afterDates(chain).checkClientTrusted(chain, type, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        afterDates(chain).checkServerTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        afterDates(chain).checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        afterDates(chain).checkServerTrusted(chain, type, engine);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return ofJdk.getAcceptedIssuers();
    }
}
