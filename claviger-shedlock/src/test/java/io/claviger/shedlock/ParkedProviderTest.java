package io.claviger.shedlock;

import io.claviger.LockClient;
import org.junit.jupiter.api.Tag;

@Tag("full") // ShedLock's tests sleep
class ParkedProviderTest extends ServerProviderTest {
    @Override
    ClavigerLockProvider provider(LockClient client) {
        return ClavigerLockProvider.untilLockAtMostFor(client);
    }
}
