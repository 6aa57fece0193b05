package io.claviger.spring.internal.advice;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Method;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.adapter.GlobalAdvisorAdapterRegistry;

/**
 * Runs authorization or validation in front of a lock, with two changes. A call that is skipped has no result to check.
 * And the check proceeds with a copy of the call: Spring Security proceeds once for each subscription to a {@code Mono},
 * and the same call would then continue behind the lock.
 */
final class PreLockCheckInterceptor implements MethodInterceptor {
    private static final String SKIPPED = PreLockCheckInterceptor.class.getName();

    private final MethodInterceptor check;

    PreLockCheckInterceptor(Advisor check) {
        this.check = GlobalAdvisorAdapterRegistry.getInstance().getInterceptors(check)[0];
    }

    /**
     * Returns the result of a skipped call, which comes neither from the method nor from a record. Only this same
     * object is exempt from the checks, because an aspect may replace it, or proceed again.
     */
    static @Nullable Object skip(ProxyMethodInvocation call, @Nullable Object placeholder) {
        call.setUserAttribute(SKIPPED, new CallSkippedException(placeholder));
        return placeholder;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        try {
            return check.invoke(new RepeatableInvocation((ProxyMethodInvocation) call));
        } catch (CallSkippedException skipped) {
            return skipped.placeholder;
        }
    }

    /** Carries a placeholder past the check. */
    private static final class CallSkippedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient @Nullable Object placeholder;

        CallSkippedException(@Nullable Object placeholder) {
            super(null, null, false, false);
            this.placeholder = placeholder;
        }
    }

    private record RepeatableInvocation(ProxyMethodInvocation call) implements ProxyMethodInvocation {
        @Override
        public @Nullable Object proceed() throws Throwable {
            // The copies of a call share its attributes.
            Object result = call.invocableClone().proceed();
            if (call.getUserAttribute(SKIPPED) instanceof CallSkippedException skipped
                    && skipped.placeholder == result) {
                throw skipped;
            }
            return result;
        }

        @Override
        public Object getProxy() {
            return call.getProxy();
        }

        @Override
        public MethodInvocation invocableClone() {
            return new RepeatableInvocation((ProxyMethodInvocation) call.invocableClone());
        }

        @Override
        public MethodInvocation invocableClone(@Nullable Object... arguments) {
            return new RepeatableInvocation((ProxyMethodInvocation) call.invocableClone(arguments));
        }

        @Override
        public void setArguments(@Nullable Object... arguments) {
            call.setArguments(arguments);
        }

        @Override
        public void setUserAttribute(String key, @Nullable Object value) {
            call.setUserAttribute(key, value);
        }

        @Override
        public @Nullable Object getUserAttribute(String key) {
            return call.getUserAttribute(key);
        }

        @Override
        public Method getMethod() {
            return call.getMethod();
        }

        @Override
        public @Nullable Object[] getArguments() {
            return call.getArguments();
        }

        @Override
        public @Nullable Object getThis() {
            return call.getThis();
        }

        @Override
        public AccessibleObject getStaticPart() {
            return call.getStaticPart();
        }
    }
}
