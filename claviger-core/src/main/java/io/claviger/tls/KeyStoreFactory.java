package io.claviger.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;

/** Creates in-memory key stores, which pass keys and certificates to the JDK's TLS. */
public final class KeyStoreFactory {
    private static final char[] NO_PASSWORD = {};

    private KeyStoreFactory() {}

    /** Returns an empty store. It does not protect its keys, so never write it to a file. */
    public static KeyStore empty() throws GeneralSecurityException, IOException {
        KeyStore store;
        try {
            // PKCS #12 would hash the empty password 10,000 times to store a key, and again to read it.
            store = KeyStore.getInstance("JKS");
        } catch (KeyStoreException onlyOtherProviders) {
            store = KeyStore.getInstance(KeyStore.getDefaultType());
        }
        store.load(null, null);
        return store;
    }

    /** Returns the key managers of a client with this key and its chain of certificates. */
    public static KeyManager[] managers(PrivateKey key, X509Certificate[] chain)
            throws GeneralSecurityException, IOException {
        KeyStore store = empty();
        store.setKeyEntry("client", key, NO_PASSWORD, chain);
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, NO_PASSWORD);
        return keys.getKeyManagers();
    }
}
