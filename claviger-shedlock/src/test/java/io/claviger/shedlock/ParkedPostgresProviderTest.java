package io.claviger.shedlock;

import io.claviger.LockClient;

class ParkedPostgresProviderTest extends PostgresProviderTest {
    @Override
    ClavigerLockProvider provider(LockClient client) {
        return ClavigerLockProvider.untilLockAtMostFor(client);
    }
}
