package io.claviger.spring.autoconfigure;

import io.claviger.internal.text.UrlOptions;
import java.util.List;

/**
 * The database that keeps the locks.
 *
 * @param url a URL, which may have a password; or {@code datasource:BEAN?OPTION=VALUE}, in which both parts are optional
 */
record DatabaseAddress(DatabaseType type, String url) {
    /** The scheme of {@code claviger.url} for a data source of the application. */
    static final String DATA_SOURCE = "datasource:";

    boolean isDataSource() {
        return url.startsWith(DATA_SOURCE);
    }

    /** Returns the name of the data source; empty for the primary one. */
    String bean() {
        return url.substring(DATA_SOURCE.length()).split("\\?", 2)[0];
    }

    /** Returns the options behind a data source. Throws an {@link IllegalArgumentException} for an unknown one. */
    UrlOptions options(List<String> known) {
        int query = url.indexOf('?');
        return query < 0 ? UrlOptions.none() : UrlOptions.parse(url.substring(query + 1), "a data source", known);
    }

    /** Returns a name for the log. For a URL, it is the text of the backend's configuration, which has no password. */
    String describe(Object config) {
        if (!isDataSource()) {
            return config.toString();
        }
        return bean().isEmpty() ? "the primary DataSource" : "the DataSource '" + bean() + "'";
    }
}
