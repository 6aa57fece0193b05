package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.NotHoldingException;
import io.claviger.RejectedException;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.dynamodb.locks.ScriptedTable.Accident;
import io.claviger.engine.Command;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests revocations and guards in the layout native, on a mutex and on all permits of a semaphore. */
@SuppressWarnings("MemberName")
@ParameterizedClass
@ValueSource(booleans = {false, true})
class RevocationTest extends VirtualTimeFixture {
    private static final LockOptions AN_HOUR = LockOptions.atLeast(Duration.ofHours(1));

    private final ScriptedTable tableOfAdmin = new ScriptedTable(space.items);
    private final NativeLockAdmin admin = new NativeLockAdmin(space.backend("admin", tableOfAdmin));
    private final boolean shared;

    RevocationTest(boolean shared) {
        super(NativeItemLayout::new);
        this.shared = shared;
    }

    private DistributedLock lock(LockClient client, LockOptions options) {
        return shared ? client.readWriteLock("n", options).writeLock() : client.lock("n", options);
    }

    private Lease hold(LockClient client, LockOptions options) {
        return lock(client, options).tryAcquire().orElseThrow();
    }

    private CompletableFuture<Boolean> revoke(Lease lease) {
        return admin.revoke("n", lease.token().value(), Command.Urgency.WHEN_SAFE);
    }

    private void assertGuardsNothing(Lease lease) {
        for (KeyValueStore guarded :
                List.of(a.keyValues().ifHolding(lease), b.keyValues().ifHolding("n", lease.token()))) {
            assertThatThrownBy(() -> guarded.put("late", Value.text("x"))).isInstanceOf(NotHoldingException.class);
        }
        assertThat(b.keyValues().get("late")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"a, false", "a, true", "'', false"})
    void S7_aRevokedHolderHasTheRestOfItsValidity(String label, boolean waiterInSameClient) {
        try (LockClient holder = LockClient.over(space.backend(label))) {
            Lease lease = hold(holder, AN_HOUR);
            List<LossReason> losses = losses(lease);
            CompletableFuture<Lease> next =
                    lock(waiterInSameClient ? holder : b, LockOptions.DEFAULT).acquireAsync();
            assertThat(done(revoke(lease))).isTrue();
            assertThat(done(revoke(lease))).isTrue();

            pass(lease.validity());
            assertThat(losses).containsExactly(LossReason.REVOKED);
            assertThat(next).isNotDone();
            passSeconds(1);
            assertThat(done(revoke(lease))).isFalse();
            assertThat(b.keyValues()
                            .ifHolding(done(next))
                            .put("n", Value.text("x"))
                            .key())
                    .isEqualTo("n");
        }
    }

    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "8, false", "8, true"})
    void aReleaseConfirms_evenBeforeTheHolderHasNoticed(int seconds, boolean minimum) {
        Lease lease = hold(a, minimum ? AN_HOUR : LockOptions.DEFAULT);
        done(revoke(lease));
        passSeconds(seconds);
        assertGuardsNothing(lease);
        lease.close();
        assertThat(lock(b, LockOptions.DEFAULT).tryAcquire()).isPresent();
    }

    @Test
    void aRevokedGrantCannotBeHandedOff() {
        Lease lease = hold(a, LockOptions.DEFAULT);
        done(revoke(lease));
        assertThatThrownBy(lease::handOff).isInstanceOf(LeaseLostException.class);
        assertThat(done(admin.lock("n"))).isEmpty();
    }

    @Test
    void S7_aRevokedHandOffCannotBeAdopted_andLastsForItsTime() {
        Lease lease = hold(a, LockOptions.DEFAULT);
        String ticket = lease.handOff(Duration.ofMinutes(1));
        assertGuardsNothing(lease);
        done(revoke(lease));
        assertThatThrownBy(() -> b.adopt(ticket)).isInstanceOf(RejectedException.class);
        CompletableFuture<Lease> next = lock(b, LockOptions.DEFAULT).acquireAsync();
        passSeconds(59);
        assertThat(next).isNotDone();
        passSeconds(2);
        assertThat(next).isCompleted();
    }

    @Test
    void S15_aMinimumTimeGuardsNothing_andEndsAtOnce() {
        Lease lease = hold(a, AN_HOUR);
        lease.release();
        assertGuardsNothing(lease);
        assertThat(done(admin.lock("n")).orElseThrow().holders().get(0).kept()).isTrue();
        done(revoke(lease));
        assertThat(hold(b, LockOptions.DEFAULT).token().value())
                .isGreaterThan(lease.token().value());
    }

    @Test
    void K3_aGuardEndsWhenItsNameBecomesAnotherKindOfLock() {
        Lease lease = hold(a, LockOptions.DEFAULT);
        done(admin.revoke("n", lease.token().value(), Command.Urgency.NOW));
        assertThat((shared ? b.lock("n") : b.semaphore("n", 2)).tryAcquire()).isPresent();
        assertThat(lease.isValid()).isTrue();
        assertGuardsNothing(lease);
    }

    @Test
    void anImmediateRevocationIsReportedAsOne() {
        Lease lease = hold(a, LockOptions.DEFAULT);
        List<LossReason> losses = losses(lease);
        done(admin.revoke("n", lease.token().value(), Command.Urgency.NOW));
        passSeconds(8);
        assertThat(losses).containsExactly(LossReason.REVOKED);
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "REPEATED", "DONE_UNANSWERED", "LOST", "THROTTLED"})
    void aRevocationOutlastsARenewalAndAFault(Accident accident) {
        Lease lease = hold(a, LockOptions.DEFAULT);
        tableOfAdmin.afterRead(1, lease::renew);
        tableOfAdmin.expect(Accident.NONE, accident);
        CompletableFuture<Boolean> revoked = revoke(lease);
        passSeconds(1);
        assertThat(done(revoked)).isTrue();
        assertGuardsNothing(lease);
    }

    @Test
    void K3_aHolderWithoutALabelGuardsWritesUntilItsHandOff() {
        try (LockClient nameless = LockClient.over(space.backend(""))) {
            Lease lease = hold(nameless, LockOptions.DEFAULT);
            KeyValueStore byToken = nameless.keyValues().ifHolding("n", lease.token());
            nameless.keyValues().ifHolding(lease).put("k", Value.text("1"));
            byToken.put("k", Value.text("2"));
            assertThat(lease.handOff()).isNotEmpty();
            assertThatThrownBy(() -> byToken.delete("k")).isInstanceOf(NotHoldingException.class);
        }
    }
}
