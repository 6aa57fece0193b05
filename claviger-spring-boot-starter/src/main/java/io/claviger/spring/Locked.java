package io.claviger.spring;

import io.claviger.LeaseLostException;
import io.claviger.LockOptions;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a method of a bean while it holds a lock.
 *
 * <pre>{@code
 * @Scheduled(cron = "0 0 3 * * *")
 * @Locked(value = "clean-up", skip = true, atLeast = "10m")
 * public void run() {
 *     database.sql("DELETE FROM page").update();
 * }
 * }</pre>
 *
 * <p><b>Blocks</b> until the lock is granted, unless {@link #skip} or {@link #maxWait} is set. A method that calls
 * another one with the same lock does not wait for itself.
 *
 * <p><b>End.</b> The lock is released after the method has returned and the transaction has ended. It does not matter
 * whether the method or one of its callers began the transaction. If the method returns a {@code CompletableFuture}, a
 * {@code Mono}, a {@code Flux} or a Kotlin {@code Flow}, or is a suspend function, the lock is also held until that work
 * has ended. The caller sees the end after the release. Cancelling the result does not release the lock while the work
 * runs.
 *
 * <p><b>Loss.</b> If the lock is lost, the thread of the method is interrupted, its transaction is rolled back, and the
 * caller gets a {@link LeaseLostException}. If the method has returned an asynchronous result, that result fails instead.
 *
 * <p>A call through {@code this} does not go through Spring, so it is not locked.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface Locked {

    /**
     * The name of the lock. It can contain SpEL expressions in braces, in which the parameters of the method have a
     * {@code #}, and placeholders such as <code>${app.region}</code>.
     */
    String value();

    /** Whether the call does nothing if the lock is taken. It then returns null or an empty result. */
    boolean skip() default false;

    /**
     * The timeout of the wait, such as {@code 5s}, or {@code 0s} to ask only once. After it, the caller gets a
     * {@link LockBusyException}. By default there is no limit, or {@code 0s} with {@link #skip}.
     */
    String maxWait() default "";

    /** The calls that can hold the lock at the same time. */
    Mode mode() default Mode.EXCLUSIVE;

    /** The number of permits of a semaphore. All methods that use its name must have the same number. */
    int capacity() default 1;

    /** The number of permits that a call takes. */
    int permits() default 1;

    /** The time after which the lock ends without a renewal; see {@link LockOptions#lease}. By default it has none. */
    String lease() default "";

    /**
     * The minimum time from the grant until another call can get the lock; see {@link LockOptions#atLeast}. Use it for
     * a scheduled job that must run once, although all instances start it.
     */
    String atLeast() default "";

    /** The calls that can hold a lock at the same time. */
    enum Mode {
        /** One call, or as many as {@link Locked#capacity} permits. */
        EXCLUSIVE,
        /** Any number of readers. */
        READ,
        /** One writer, and no reader. */
        WRITE
    }
}
