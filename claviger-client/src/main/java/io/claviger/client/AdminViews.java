package io.claviger.client;

import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Front;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.ServerStatus;
import io.claviger.client.RemoteAdmin.Session;
import io.claviger.engine.LockView;
import io.claviger.engine.LockView.ClaimView;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.engine.SessionView;
import io.claviger.wire.Response;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** Translates the server's responses into the records of {@link RemoteAdmin}. */
final class AdminViews {
    private static final OwnerKey HIDDEN = new OwnerKey(0, 0);

    private AdminViews() {}

    static ServerStatus status(Response.ServerState state) {
        return new ServerStatus(
                state.version(),
                Duration.ofNanos(state.uptimeNanos()),
                state.durability(),
                state.lastIndex(),
                state.lastToken(),
                state.locks(),
                state.sessions(),
                state.holders(),
                state.waiters(),
                state.ports().stream()
                        .map(port -> new Front(port.protocol(), port.address(), port.connections()))
                        .toList(),
                state.heapUsed(),
                state.heapMax());
    }

    static Lock lock(LockView view) {
        return new Lock(
                view.name(),
                view.capacity(),
                view.available(),
                view.holders().stream().map(AdminViews::claim).toList(),
                view.waiters().stream().map(AdminViews::claim).toList(),
                view.waiting());
    }

    private static Claim claim(ClaimView view) {
        return new Claim(
                view.session(),
                view.label(),
                view.permits(),
                view.token() == 0 ? OptionalLong.empty() : OptionalLong.of(view.token()),
                Duration.ofSeconds(view.seconds()),
                left(view.leaseLeftNanos()),
                view.revoked(),
                Optional.of(view.actor()).filter(actor -> !actor.isEmpty()),
                view.parked(),
                view.kept(),
                Optional.of(view.key()).filter(key -> !key.equals(HIDDEN)).map(OwnerKey::text));
    }

    static Session session(SessionView view) {
        return new Session(
                view.id(),
                view.label(),
                view.kind() == SessionKind.CONNECTION,
                view.attachment(),
                Duration.ofNanos(view.ageNanos()),
                left(view.leftNanos()),
                view.claims());
    }

    private static Optional<Duration> left(long nanos) {
        return nanos == Long.MAX_VALUE ? Optional.empty() : Optional.of(Duration.ofNanos(nanos));
    }
}
