package io.claviger.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests what a server needs to keep requests in the engine alone. */
class AuxiliarySessionMarkerTest {
    private static final long SECOND = 1_000_000_000L;
    private static final OwnerKey SECRET = AuxiliarySessionMarker.secret(1, 42);
    private static final OwnerKey KEY = new OwnerKey(7, 7);

    private final LockMachine machine = new LockMachine(0, 0);
    private final List<String> observed = new ArrayList<>();

    private void hold(OwnerKey secret) {
        machine.observe(new EngineObserver() {
            @Override
            public void granted(long waitedNanos) {}

            @Override
            public void ended(EndedGrant grant) {
                observed.add(grant.cause().name());
            }

            @Override
            public void sessionExpired(String label, int claims) {
                observed.add(label);
            }
        });
        apply(0, new Command.OpenSession(1, SessionKind.TIMED, SECOND, secret, "client"));
        apply(0, new Command.Acquire(Origin.unnumbered(1), "a", KEY, 1, 1, 2 * SECOND, Command.Waiting.QUEUE));
    }

    private void apply(long nowNanos, Command command) {
        machine.apply(machine.lastIndex() + 1, nowNanos, command);
    }

    @Test
    void onlyTheExpiryOfAnOrdinarySessionIsObserved() {
        hold(SECRET);
        apply(SECOND, new Command.Tick());
        assertThat(machine.hasSession(1)).isFalse();
        assertThat(observed).isEmpty();

        hold(new OwnerKey(1, 42));
        apply(2 * SECOND, new Command.Tick());
        assertThat(observed).containsExactly("client", "SESSION_EXPIRED");
    }

    @Test
    void aRevocationIsObservedInEverySession() {
        hold(SECRET);
        apply(0, new Command.Revoke("a", Optional.empty(), Command.Urgency.NOW));
        assertThat(observed).containsExactly("REVOKED");
    }

    @Test
    void aClaimIsFoundByItsKey_andASessionByItsSecret() {
        hold(SECRET);
        ClaimLookupResult claim = machine.claim(KEY).orElseThrow();
        assertThat(List.of(claim.name(), claim.leaseNanos(), claim.view().session()))
                .containsExactly("a", 2 * SECOND, 1L);
        assertThat(machine.claim(SECRET)).isEmpty();
        assertThat(List.of(machine.hasSession(1, SECRET), machine.hasSession(1, KEY), machine.hasSession(2, SECRET)))
                .containsExactly(true, false, false);
    }
}
