package probe;

import io.claviger.LockClient;
import io.claviger.spi.LockBackend;
import io.claviger.spi.LockBackendProvider;

/** A backend of the application. Its service file must neither hide Claviger's backends, nor be hidden by them. */
public final class OwnProvider implements LockBackendProvider {
    @Override
    public String scheme() {
        return "own";
    }

    @Override
    public LockBackend open(String rest) {
        return LockClient.connect("local:own").backend();
    }
}
