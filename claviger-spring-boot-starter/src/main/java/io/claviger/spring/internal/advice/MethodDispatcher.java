package io.claviger.spring.internal.advice;

import io.claviger.LockClient;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;

/** The advice of both annotations. The key of {@code @Idempotent} comes first, so a repeated call does not wait for {@code @Locked}. */
final class MethodDispatcher implements MethodInterceptor {
    private final Function<MethodInvocation, AdvisedMethod> methods;
    private final Supplier<LockClient> client;
    private final Optional<JobTransactionChecks> transactions;
    private final OutageWait wait;
    private final LockedInterceptor locks;

    MethodDispatcher(
            Function<MethodInvocation, AdvisedMethod> methods,
            Supplier<LockClient> client,
            Optional<JobTransactionChecks> transactions,
            OutageWait wait,
            LockedInterceptor locks) {
        this.methods = methods;
        this.client = client;
        this.transactions = transactions;
        this.wait = wait;
        this.locks = locks;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        ProxyMethodInvocation call = (ProxyMethodInvocation) invocation;
        AdvisedMethod method = methods.apply(call);
        Optional<ReceiptDatabase> receipts = transactions.flatMap(known -> known.receiptsOf(method));
        if (method.idempotent().isEmpty()) {
            return locks.invoke(method.locked().orElseThrow(), receipts, call);
        }
        return IdempotentRunner.run(
                method.idempotent().get(),
                receipts.orElseThrow(),
                client.get(),
                wait,
                call,
                () -> method.locked().isPresent()
                        ? locks.invoke(method.locked().get(), Optional.empty(), call)
                        : LockedInterceptor.proceed(call));
    }
}
