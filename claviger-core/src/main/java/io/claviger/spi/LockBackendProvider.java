package io.claviger.spi;

/**
 * Creates the backends for one URI scheme. {@link java.util.ServiceLoader} finds the providers. If one of Claviger's own
 * artifacts has the scheme, its backend comes first.
 */
public interface LockBackendProvider {

    /** Returns the scheme: the part of a URI before the first colon, in lower case. */
    String scheme();

    /**
     * Creates a backend for one client.
     *
     * @param rest the part of the URI after the first colon
     * @throws IllegalArgumentException if the rest is malformed. The message explains how to correct it
     */
    LockBackend open(String rest);
}
