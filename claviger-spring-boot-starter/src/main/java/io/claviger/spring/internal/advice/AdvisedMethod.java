package io.claviger.spring.internal.advice;

import io.claviger.spring.internal.idempotent.IdempotentMethod;
import io.claviger.spring.internal.method.LockedMethod;
import io.claviger.spring.internal.method.ReturnTypeKind;
import java.util.Optional;

/** A method with {@code @Locked}, {@code @Idempotent} or both. */
record AdvisedMethod(Optional<LockedMethod> locked, Optional<IdempotentMethod> idempotent) {
    boolean isJob() {
        return locked.filter(LockedMethod::isJob).isPresent();
    }

    boolean isScheduledJob() {
        return locked.filter(LockedMethod::isScheduledJob).isPresent();
    }

    /** Returns whether a call can get the result of an earlier one, so that checks must come first. */
    boolean storesResult() {
        return isJob() || idempotent.isPresent();
    }

    boolean hasReceipt() {
        return idempotent.isPresent() || locked.filter(LockedMethod::hasReceipt).isPresent();
    }

    ReturnTypeKind kind() {
        return locked.map(LockedMethod::kind).orElse(ReturnTypeKind.DIRECT);
    }
}
