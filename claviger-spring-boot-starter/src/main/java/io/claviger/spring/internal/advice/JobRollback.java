package io.claviger.spring.internal.advice;

import io.claviger.spring.internal.method.ReturnTypeKind;
import io.claviger.spring.internal.method.RunOnceJobCall;
import io.claviger.spring.internal.reactive.CoroutineLockAdapter;
import io.claviger.spring.internal.reactive.ReactiveTransactionBridge;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;

/**
 * Rolls the transaction of a job back if its method has failed, because the next attempt would repeat the work.
 * Spring would commit after a checked exception, and after one that an aspect has swallowed.
 *
 * <p>This advice comes directly behind {@code @Transactional}, so a retry inside of the transaction can still succeed.
 */
final class JobRollback implements MethodInterceptor {
    private final TransactionAttributeSource transactions;

    JobRollback(TransactionAttributeSource transactions) {
        this.transactions = transactions;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        Object target = call.getThis();
        TransactionAttribute settings = target == null
                ? null
                : transactions.getTransactionAttribute(call.getMethod(), AopUtils.getTargetClass(target));
        ReturnTypeKind kind = ReturnTypeKind.of(call.getMethod());
        if (settings != null && kind != ReturnTypeKind.DIRECT) {
            Object publisher = call.proceed();
            UnaryOperator<Object> operator = work ->
                    ReactiveTransactionBridge.rollingBackAfter(failure -> !keepsProgress(settings, failure), work);
            return publisher == null
                    ? null
                    : kind == ReturnTypeKind.FLOW
                            ? CoroutineLockAdapter.transformed(publisher, operator)
                            : operator.apply(publisher);
        }
        Optional<RunOnceJobCall> job = FallbackDetector.jobOf(call);
        if (settings == null || job.isEmpty() || !LockTransactionBridge.isOpen()) {
            return call.proceed();
        }
        Object result;
        try {
            result = call.proceed();
        } catch (Throwable failure) {
            if (!settings.rollbackOn(failure)) {
                rollBack(settings, failure);
            }
            throw failure;
        }
        job.flatMap(RunOnceJobCall::methodFailure).ifPresent(swallowed -> rollBack(settings, swallowed));
        return result;
    }

    private static void rollBack(TransactionAttribute settings, Throwable failure) {
        if (!keepsProgress(settings, failure)) {
            TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
        }
    }

    private static boolean keepsProgress(TransactionAttribute settings, Throwable failure) {
        return !settings.rollbackOn(failure)
                && settings instanceof RuleBasedTransactionAttribute rules
                && rules.getRollbackRules().stream()
                        .anyMatch(rule -> rule instanceof NoRollbackRuleAttribute && rule.getDepth(failure) >= 0);
    }
}
