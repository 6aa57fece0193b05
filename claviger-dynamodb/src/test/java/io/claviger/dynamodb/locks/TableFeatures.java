package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.KeyValueTable;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.dynamodb.records.DynalockKeyValueBackend;
import io.claviger.dynamodb.records.NativeKeyValueBackend;
import io.claviger.engine.Command;
import io.claviger.engine.LockView;
import io.claviger.spi.KeyValueBackend;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.opentest4j.TestAbortedException;

/** Gives the backends of tests the records and the revocation of their layouts. */
public final class TableFeatures {
    private TableFeatures() {}

    public static Optional<Function<DynamoBackend, KeyValueBackend>> records(
            LockItemLayout layout, KeyValueTable table) {
        if (layout instanceof NativeItemLayout) {
            return Optional.of(NativeKeyValueBackend.over(table));
        }
        return layout instanceof DynalockItemLayout
                ? Optional.of(DynalockKeyValueBackend.over(table))
                : Optional.empty();
    }

    public static int maxKeyBytes(LockItemLayout layout) {
        return layout instanceof NativeItemLayout
                ? NativeKeyValueBackend.MAX_KEY_BYTES
                : DynalockItemLayout.MAX_NAME_BYTES;
    }

    /** Revokes all grants of a name, and brings forward the renewals at which their holders notice it. */
    public static void revoke(List<DynamoBackend> clients, String name) {
        if (!(clients.get(0).layout() instanceof NativeItemLayout)) {
            throw new TestAbortedException("skipped: this layout cannot revoke");
        }
        NativeLockAdmin admin = new NativeLockAdmin(clients.get(0));
        for (LockView.ClaimView holder : admin.lock(name).join().orElseThrow().holders()) {
            if (holder.parked()) {
                throw new TestAbortedException("skipped: in a table, a revoked hand-off lasts for its whole time");
            }
            assertThat(admin.revoke(name, holder.token(), Command.Urgency.WHEN_SAFE)
                            .join())
                    .isTrue();
        }
        clients.forEach(client -> client.grantsOf(name)
                .forEach(grant -> assertThat(grant.renew(0).join()).isFalse()));
    }
}
