package traffic;

import java.util.Objects;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** The tenant of the current thread. */
final class Tenant {
    static final String DEFAULT = "main";

    /** The tenant for whom the calls work. Its schema also plays the replica, and the second database. */
    static final String NORTH = "north";

    static final ThreadLocal<String> CURRENT = new ThreadLocal<>();

    private Tenant() {}

    static String currentOrDefault() {
        return Objects.requireNonNullElse(CURRENT.get(), DEFAULT);
    }

    /** Chooses the tenant under the lock, just before the transaction. */
    @Aspect
    @Order(Ordered.LOWEST_PRECEDENCE - 1)
    public static class Late {
        @Around("@annotation(org.springframework.transaction.annotation.Transactional)")
        public Object enter(ProceedingJoinPoint call) throws Throwable {
            String before = CURRENT.get();
            CURRENT.set(NORTH);
            try {
                return call.proceed();
            } finally {
                CURRENT.set(before);
            }
        }
    }
}
