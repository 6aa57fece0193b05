package io.claviger.shedlock;

import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.DynamoTables;
import io.claviger.dynamodb.TableOptions;
import io.claviger.testkit.AwsSettings;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;

@Tag("full") // the emulator needs some time for hundreds of grants
@Timeout(240) // ShedLock's fuzz test makes thousands of calls to the emulator, which takes a minute on a busy machine.
class DynamoProviderTest extends ProviderContract {
    private static @Nullable AwsSettings settings;

    @BeforeAll
    static void useEmulator() {
        settings = new AwsSettings();
    }

    @AfterAll
    static void restoreSettings() {
        if (settings != null) {
            settings.close();
        }
    }

    @Override
    String newLocks() {
        String name = "shedlock-" + UUID.randomUUID();
        try (DynamoTables tables = DynamoTables.builder().open()) {
            tables.create(name, TableOptions.of(DynamoLayout.NATIVE));
        }
        return "dynamodb:" + name;
    }
}
