package io.claviger.internal.holds;

/** The base of {@code ReentrantDistributedLock}. It lets this package read a view's target, which is not API. */
public abstract class ReentrantView {
    final LockTarget lockTarget;

    protected ReentrantView(LockTarget lockTarget) {
        this.lockTarget = lockTarget;
    }
}
