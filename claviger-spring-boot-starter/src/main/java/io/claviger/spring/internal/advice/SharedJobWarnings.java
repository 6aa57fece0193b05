package io.claviger.spring.internal.advice;

import io.claviger.spring.Locked;
import io.claviger.spring.internal.method.JobIdentity;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.util.ClassUtils;

/** Warns of methods that count as one job, or that share their idempotency keys, so that the run of one suppresses the other. Thread-safe. */
final class SharedJobWarnings {
    private static final Log LOG = LogFactory.getLog(Locked.class);

    private record BeanMethod(String bean, Class<?> type, Method method) {
        @Override
        public String toString() {
            return ClassUtils.getShortName(type) + "." + method.getName() + " of the bean '" + bean + "'";
        }
    }

    private final Map<JobIdentity, BeanMethod> first = new HashMap<>();

    private final Map<String, BeanMethod> firstIdempotent = new HashMap<>();

    /** Has no names of beans, of which an application can make any number. */
    private final Set<List<Object>> reported = new HashSet<>();

    synchronized void add(JobIdentity job, String name, String bean, Class<?> type, Method method) {
        BeanMethod added = new BeanMethod(bean, type, method);
        BeanMethod earlier = first.putIfAbsent(job, added);
        if (earlier != null && !earlier.equals(added) && reported.add(List.of(type, method))) {
            LOG.warn(earlier + " and " + added + " count as one job, because both have the name '" + name + "'. "
                    + (job.isPeriodic()
                            ? "The run of one can keep the other from running. Give each job its"
                                    + " own name. For a later try of one job, give one method a second @Scheduled"
                            : "For equal keys, only one of them runs. Give each job its own name, or its own text in"
                                    + " the key")
                    + ". Jobs with different names can run at the same time");
        }
    }

    synchronized void addIdempotent(String outline, String bean, Class<?> type, Method method) {
        BeanMethod added = new BeanMethod(bean, type, method);
        BeanMethod earlier = firstIdempotent.putIfAbsent(outline, added);
        if (earlier != null && !earlier.equals(added) && reported.add(List.of(type, method))) {
            LOG.warn(
                    earlier + " and " + added + " share their idempotency keys, because both have the template '"
                            + outline
                            + "'. For equal keys, only one of them runs, and the other gets its result. Give each its own text in the template");
        }
    }
}
