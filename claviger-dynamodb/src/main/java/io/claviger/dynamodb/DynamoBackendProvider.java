package io.claviger.dynamodb;

import io.claviger.spi.LockBackend;
import io.claviger.spi.LockBackendProvider;

/** Opens an address {@code dynamodb:TABLE?…}; see {@link DynamoConfig#parse}. */
public final class DynamoBackendProvider implements LockBackendProvider {

    /** Called by {@link io.claviger.LockClient#connect} and {@link java.util.ServiceLoader}. */
    public DynamoBackendProvider() {}

    @Override
    public String scheme() {
        return DynamoUriParser.SCHEME;
    }

    @Override
    public LockBackend open(String rest) {
        return DynamoConfig.parse(DynamoUriParser.SCHEME + ":" + rest).connectBackend();
    }
}
