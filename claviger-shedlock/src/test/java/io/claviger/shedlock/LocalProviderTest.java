package io.claviger.shedlock;

import java.util.UUID;

class LocalProviderTest extends ProviderContract {
    @Override
    String newLocks() {
        return "local:" + UUID.randomUUID();
    }
}
