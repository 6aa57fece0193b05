package io.claviger.shedlock;

import io.claviger.LockClient;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@Tag("full") // waits for ShedLock's real times
class BothProvidersTest extends ProviderContract {
    private final LockClient previous = LockClient.connect(newLocks());

    @Override
    final String newLocks() {
        return "local:" + UUID.randomUUID();
    }

    @Override
    ClavigerLockProvider provider(LockClient client) {
        return new ClavigerLockProvider(client).alongWith(new ClavigerLockProvider(previous));
    }

    @AfterEach
    void closeThePreviousProvider() {
        previous.close();
    }
}
