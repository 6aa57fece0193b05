package io.claviger.spring.internal.advice;

import io.claviger.AttemptsExhaustedException;
import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.backend.UserCallbacks;
import io.claviger.fence.internal.ReceiptTable.Receipt;
import io.claviger.fence.internal.RunReceipt;
import io.claviger.spring.internal.method.RunOnceJobCall;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;

/** Makes the record of a run-once job follow its receipt, for one call. */
final class JobReceipt {
    private final ReceiptDatabase database;
    private final RunOnceJobCall job;
    private final Lease lease;

    JobReceipt(ReceiptDatabase database, RunOnceJobCall job, Lease lease) {
        this.database = database;
        this.job = job;
        this.lease = lease;
    }

    /** Turns a call without an attempt into a success if the last attempt has committed, and throws otherwise. */
    void recover(AttemptsExhaustedException exhausted) {
        RunReceipt receipt =
                new RunReceipt(database.table(), lease.name(), exhausted.run().key());
        Receipt last = receipt.settle(exhausted).orElseThrow(() -> exhausted);
        await(receipt, job.succeededEarlier(lease, last.result()));
    }

    /** Runs the work unless it has committed before, and reports the end of the attempt. */
    @Nullable
    Object run(ProxyMethodInvocation call, Callable<@Nullable Object> work) throws Exception {
        RunReceipt receipt = new RunReceipt(database.table(), lease.name(), job.attemptKey());
        ReceiptAttempt attempt = new ReceiptAttempt(database, receipt, lease, job::textOf, job::resultOf);
        Throwable cause = null;
        try {
            return attempt.run(call, receipt.find(job.attemptNumber()), work);
        } catch (Exception | Error failure) {
            cause = failure;
            throw failure;
        } finally {
            Optional<Receipt> committed = attempt.committed();
            if (committed.isPresent()) {
                await(receipt, job.succeeded(job.resultOf(committed.get().result())));
            } else {
                UserCallbacks.join(attempt.hasBegun() ? job.failed(cause) : job.notStarted());
            }
        }
    }

    private static void await(RunReceipt receipt, CompletableFuture<Void> success) {
        try {
            UserCallbacks.join(success);
        } catch (ClavigerException | IllegalArgumentException unrecorded) {
            receipt.warnUnrecorded(unrecorded);
        }
    }
}
