package io.claviger.server.access;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Remembers the passwords that changes of the access file have removed. Thread-safe. */
final class RemovedCredentialTracker {
    /** Above this number, the password that was removed first is forgotten. */
    static final int MAX_PASSWORDS = 10_000;

    private final Set<String> hashes = new LinkedHashSet<>();

    /**
     * Records a change. Returns a description of each identity that it removes, or from which it removes a credential.
     */
    synchronized List<String> recordChange(AccessRules before, AccessRules after) {
        List<String> removed = new ArrayList<>();
        for (Identity old : before.identities()) {
            Identity.Credentials oldCredentials = old.credentials();
            hashes.addAll(oldCredentials.passwords().stream()
                    .filter(hash -> after.byPasswordHash(hash).isEmpty())
                    .toList());
            Identity now = after.byName(old.name()).orElse(null);
            if (now == null) {
                // The shared password works without an entry.
                if (!old.name().equals(Identity.SHARED) || !oldCredentials.equals(Identity.Credentials.NONE)) {
                    removed.add("the identity " + old.name());
                }
            } else if (!now.credentials().passwords().containsAll(oldCredentials.passwords())) {
                removed.add("a password of " + old.name());
            } else if (!now.credentials().certificates().containsAll(oldCredentials.certificates())) {
                removed.add("a certificate of " + old.name());
            } else if (!now.credentials().users().containsAll(oldCredentials.users())) {
                removed.add("a user of " + old.name());
            }
        }
        while (hashes.size() > MAX_PASSWORDS) {
            hashes.remove(hashes.iterator().next());
        }
        return removed;
    }

    synchronized boolean hasPassword(String hash) {
        return hashes.contains(hash);
    }
}
