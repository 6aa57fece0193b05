package io.claviger.spring.internal.advice;

import io.claviger.DistributedLock;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.backend.UserCallbacks;
import io.claviger.fence.internal.RunReceipt;
import io.claviger.internal.holds.LockTarget;
import io.claviger.internal.holds.LockTargets;
import io.claviger.internal.holds.SharedLease;
import io.claviger.internal.holds.ThreadHold;
import io.claviger.spi.RunningTasks;
import io.claviger.spring.IdempotencyKeyReusedException;
import io.claviger.spring.LockBusyException;
import io.claviger.spring.internal.idempotent.CallCounts.Outcome;
import io.claviger.spring.internal.idempotent.IdempotentCall;
import io.claviger.spring.internal.idempotent.IdempotentMethod;
import io.claviger.spring.internal.idempotent.RepetitionScope;
import io.claviger.spring.internal.method.CustomClientNamespace;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;

/** Runs one call of a method with {@code @Idempotent} under the lock of its key. Used only if claviger-fence is on the class path. */
final class IdempotentRunner {
    private IdempotentRunner() {}

    /** @param work the rest of the call, which includes {@code @Locked} and the transaction */
    static @Nullable Object run(
            IdempotentMethod method,
            ReceiptDatabase database,
            LockClient client,
            OutageWait wait,
            ProxyMethodInvocation call,
            Callable<@Nullable Object> work)
            throws Exception {
        RepetitionScope.reportStart();
        if (!method.appliesTo(call.getArguments())) {
            JobTransactionInterceptor.replaceWith(MethodInvocation::proceed, call);
            RepetitionScope.report(false);
            return unobserved(work);
        }
        IdempotentCall request = method.call(call.getArguments());
        Function<Optional<String>, @Nullable Object> resultOf = text -> {
            try {
                return request.resultOf(text);
            } catch (IdempotencyKeyReusedException reused) {
                method.count(Outcome.REUSED);
                throw reused;
            }
        };
        database.refuseJoining();
        RunReceipt receipt = RunReceipt.ofRequest(
                database.table(), request.key().outline(), request.key().parts());
        DistributedLock lock = client.lock(request.key().lockName(), LockOptions.DEFAULT);
        LockTarget target = LockTargets.of(lock)
                .orElseGet(() ->
                        new LockTarget(new CustomClientNamespace(client), lock.name(), 1, 1, LockOptions.DEFAULT));
        Optional<SharedLease> held = LockedMethodHold.share(target)
                .or(() -> wait.acquire(
                                lock,
                                method.maxWait(),
                                failure -> false,
                                client.backend().time())
                        .map(lease -> new SharedLease(lease, target)));
        if (held.isEmpty()) {
            // The holder may be another repetition, or may have crashed after its commit.
            Object stored = resultOf.apply(receipt.find()
                    .orElseThrow(() -> new LockBusyException(
                            "a call with the idempotency key '" + lock.name() + "' is still running. Try again later"))
                    .result());
            report(method, Outcome.REPETITION);
            return stored;
        }
        SharedLease shared = held.get();
        ThreadHold hold = new KeyHold(shared);
        ReceiptAttempt attempt = new ReceiptAttempt(
                database, receipt, shared.lease(), result -> Optional.of(request.textOf(result)), resultOf);
        hold.add();
        RunningTasks.add(shared.lease());
        try {
            Object result = attempt.run(call, receipt.find(), () -> unobserved(work));
            if (attempt.committed().isEmpty()) {
                // The method has asked for a rollback, or has a fallback.
                RepetitionScope.report(false);
            } else if (!attempt.hasCommittedItself()) {
                report(method, Outcome.REPETITION);
            }
            return result;
        } finally {
            if (attempt.hasCommittedItself()) {
                report(method, Outcome.FIRST);
            }
            hold.remove();
            UserCallbacks.runHere(shared::close);
        }
    }

    private static void report(IdempotentMethod method, Outcome outcome) {
        method.count(outcome);
        RepetitionScope.report(outcome == Outcome.REPETITION);
    }

    /** Keeps the idempotent calls inside of a method from reporting to that method's caller. */
    private static @Nullable Object unobserved(Callable<@Nullable Object> work) throws Exception {
        RepetitionScope inner = RepetitionScope.open();
        try (inner) {
            return work.call();
        }
    }

    /** Lets nested calls share the lock, but is no fence: the receipt is one, and each key would leave a row in the fence's table. */
    private static final class KeyHold extends ThreadHold {
        KeyHold(SharedLease shared) {
            super(shared);
        }

        @Override
        public boolean isCurrent() {
            return false;
        }
    }
}
