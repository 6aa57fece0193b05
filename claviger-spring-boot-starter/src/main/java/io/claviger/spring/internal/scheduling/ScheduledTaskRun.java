package io.claviger.spring.internal.scheduling;

import io.claviger.spring.internal.method.MethodLockRequest;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.core.KotlinDetector;
import org.springframework.util.ClassUtils;

/**
 * One run of a task by Spring's scheduler. It distinguishes the scheduler's own call of a run-once method, which may
 * stand by, from a direct call, which must block. Only the first call of the task's own method can claim it.
 */
public final class ScheduledTaskRun {
    private static final ThreadLocal<@Nullable ScheduledTaskRun> UNCLAIMED = new ThreadLocal<>();
    private static final String ATTRIBUTE = ScheduledTaskRun.class.getName();

    private final StandByScheduler.ResumableTask task;
    private final StandByRegistry standBys;
    private final boolean isInShutdown;
    private final Optional<StandByJob> resumed;
    private final AtomicBoolean isContinued = new AtomicBoolean();

    /** @param resumed the stand-by for which the scheduler runs the task; empty at a scheduled time */
    ScheduledTaskRun(StandByScheduler.ResumableTask task, StandByRegistry standBys, Optional<StandByJob> resumed) {
        this.task = task;
        this.standBys = standBys;
        this.isInShutdown = !standBys.isRunning();
        this.resumed = resumed;
    }

    /** Runs the code of the task in this thread. */
    void run(Runnable code) {
        UNCLAIMED.set(this);
        try {
            code.run();
        } finally {
            UNCLAIMED.remove();
        }
    }

    /** The first interceptor of a blocking job. It attaches this run to the call, which {@code @Async} may move. */
    public static @Nullable Object attach(MethodInvocation call) throws Throwable {
        ProxyMethodInvocation proxied = (ProxyMethodInvocation) call;
        claim(proxied).ifPresent(taskRun -> proxied.setUserAttribute(ATTRIBUTE, taskRun));
        return call.proceed();
    }

    /** Returns the run that {@link #attach} has found; empty for a direct call. */
    public static Optional<ScheduledTaskRun> attachedTo(ProxyMethodInvocation call) {
        return Optional.ofNullable((ScheduledTaskRun) call.getUserAttribute(ATTRIBUTE));
    }

    /** Takes the run that this thread executes, if the call is that of its task. */
    public static Optional<ScheduledTaskRun> claim(ProxyMethodInvocation call) {
        Optional<ScheduledTaskRun> own = Optional.ofNullable(UNCLAIMED.get()).filter(taskRun -> taskRun.isOf(call));
        own.ifPresent(taskRun -> UNCLAIMED.remove());
        return own;
    }

    private boolean isOf(ProxyMethodInvocation call) {
        int arguments = KotlinDetector.isSuspendingFunction(call.getMethod()) ? 1 : 0;
        return call.getMethod().getParameterCount() == arguments
                && taskNames(call.getMethod(), call.getProxy().getClass()).anyMatch(task.toString()::equals);
    }

    /** Returns the names that the task of a method can have. Spring reveals the method only there, and Actuator shows it. */
    public static Stream<String> taskNames(Method method, Class<?> proxy) {
        return Stream.of(method.getDeclaringClass(), proxy, ClassUtils.getUserClass(proxy))
                .map(type -> type.getName() + "." + method.getName());
    }

    /**
     * Returns the stand-by that this run resumes, with its earlier key, or else a new one for the request. An aspect
     * can make several requests in one run, such as one for each tenant.
     */
    public StandByJob standBy(MethodLockRequest request) {
        StandByJob created = new StandByJob(request, standBys, task, isInShutdown);
        if (resumed.isEmpty()) {
            return created;
        }
        if (!resumed.get().isSameJobAs(created)) {
            created.skip(resumed.get());
            return created;
        }
        return isContinued.getAndSet(true) ? created : resumed.get();
    }
}
