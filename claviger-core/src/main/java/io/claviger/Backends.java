package io.claviger;

import io.claviger.internal.Reasons;
import io.claviger.internal.StrayCharacters;
import io.claviger.internal.UrlFailure;
import io.claviger.spi.LockBackendProvider;
import java.util.ServiceLoader;
import java.util.TreeMap;

/** Finds the backend for a URI by its scheme. */
final class Backends {
    private Backends() {}

    static LockClient connect(String given) {
        // The backend judges the end of the text, which may belong to a name.
        boolean beginsWithScheme = !given.isEmpty() && Character.isLetter(given.charAt(0));
        String uri = beginsWithScheme ? given : StrayCharacters.remove(given);
        int colon = uri.indexOf(':');
        TreeMap<String, LockBackendProvider> providers = new TreeMap<>();
        ServiceLoader.load(LockBackendProvider.class, Backends.class.getClassLoader())
                .forEach(provider -> providers.put(provider.scheme(), provider));
        LockBackendProvider provider = colon < 0 ? null : providers.get(uri.substring(0, colon));
        if (provider == null) {
            throw Reasons.attach(
                    new IllegalArgumentException("no backend for " + StrayCharacters.quoted(withoutPassword(uri))
                            + ". Expected claviger://HOST (needs the artifact claviger-client),"
                            + " postgresql://USER@HOST/DATABASE (needs claviger-postgresql),"
                            + " dynamodb:TABLE (needs claviger-dynamodb) or local:. Schemes on the class path: "
                            + String.join(", ", providers.keySet())),
                    UrlFailure.UNKNOWN_SCHEME);
        }
        return new BackendClient(provider.open(uri.substring(colon + 1)));
    }

    /** Returns only the first word of a text that may contain a password. */
    private static String withoutPassword(String uri) {
        return uri.contains("@") || uri.contains("=") ? uri.split("[^\\w+]", 2)[0] + "…" : uri;
    }
}
