package io.claviger.dynamodb.locks;

import io.claviger.ClavigerException;
import io.claviger.IndeterminateException;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.engine.Command;
import java.util.concurrent.CompletableFuture;

/** Revokes the grant with one token in the layout native. Runs on the client's {@link BackendEventLoop}. */
final class GrantRevoker {
    private final CompletableFuture<Boolean> result = new CompletableFuture<>();
    private final DynamoBackend backend;
    private final NativeItemLayout layout;
    private final CallScope scope;
    private final String name;
    private final long token;
    private final Command.Urgency urgency;
    private final long deadlineNanos;
    private boolean mayHaveApplied;

    GrantRevoker(DynamoBackend backend, NativeItemLayout layout, String name, long token, Command.Urgency urgency) {
        this.backend = backend;
        this.layout = layout;
        this.name = name;
        this.token = token;
        this.urgency = urgency;
        this.scope = new CallScope(backend, this::indeterminate);
        this.deadlineNanos = backend.time().nanoTime() + 2 * backend.queryNanos();
    }

    CompletableFuture<Boolean> begin() {
        backend.onLoop(() -> scope.begin(result, this::read));
        return result;
    }

    private void read() {
        scope.read(name, backend.queryNanos(), outcome -> {
            if (outcome instanceof DynamoOutcome.Failed failed) {
                retry(failed);
            } else {
                decide(layout.view(((DynamoOutcome.Success) outcome).item()));
            }
        });
    }

    private void decide(LockItemView item) {
        StoredGrant grant = item.grants().stream()
                .filter(each -> each.token() == token)
                .findFirst()
                .orElse(null);
        if (grant == null) {
            result.complete(mayHaveApplied);
        } else if (urgency == Command.Urgency.NOW || backend.serviceClock().leftNanos(grant) <= 0) {
            scope.write(layout.revokeNow(name, item, grant), backend.queryNanos(), this::onResponse);
        } else if (grant.isRevoked()) {
            result.complete(true);
        } else {
            // A handed-off grant keeps its lease too, because it looks like the grant of a holder with an empty label.
            scope.write(NativeItemLayout.revoke(name, grant), backend.queryNanos(), this::onResponse);
        }
    }

    private void onResponse(DynamoOutcome outcome) {
        if (outcome instanceof DynamoOutcome.ConditionFailed refused) {
            mayHaveApplied |= refused.repeated();
            retry(new DynamoOutcome.Failed(
                    DynamoOutcome.WriteEffect.NOT_DONE, "its holders keep changing it. Try again"));
        } else if (outcome instanceof DynamoOutcome.Failed failed) {
            mayHaveApplied |= failed.effect() == DynamoOutcome.WriteEffect.PERHAPS_DONE;
            retry(failed);
        } else {
            result.complete(true);
        }
    }

    private void retry(DynamoOutcome.Failed why) {
        if (why.cause() != DynamoOutcome.FailureCause.PERMANENT
                && backend.time().nanoTime() - deadlineNanos < 0) {
            scope.onLoopAfter(this::read, PollRateLimiter.backoffNanos(1, backend.random()));
        } else {
            result.completeExceptionally(
                    mayHaveApplied
                            ? indeterminate(why.message())
                            : ReadFailureConverter.toException("'" + name + "' was not revoked", why));
        }
    }

    private ClavigerException indeterminate(String why) {
        return new IndeterminateException("'" + name + "' was perhaps revoked: " + why);
    }
}
