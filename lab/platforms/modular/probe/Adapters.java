package probe;

import io.claviger.LockClient;
import io.claviger.fence.FenceFilter;
import io.claviger.micrometer.LockMetrics;
import io.claviger.shedlock.ClavigerLockProvider;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import net.javacrumbs.shedlock.core.LockConfiguration;

/** Uses the adapters for Micrometer, ShedLock and servlets, which need no module that the application does not name. */
public final class Adapters {
    private Adapters() {}

    public static void main(String[] args) throws IOException {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (LockClient client = LockClient.connect("local:")) {
            new ClavigerLockProvider(client.withListener(new LockMetrics(meters)))
                    .lock(new LockConfiguration(Instant.now(), "job", Duration.ofHours(1), Duration.ZERO))
                    .orElseThrow()
                    .unlock();
        }
        System.out.println("meters: " + !meters.getMeters().isEmpty());
        try {
            new FenceFilter()
                    .doFilter(empty(HttpServletRequest.class), empty(HttpServletResponse.class), (in, out) -> {
                        throw new ServletException("the servlet's own failure");
                    });
        } catch (ServletException passedOn) {
            System.out.println("filter: " + passedOn.getMessage());
        }
    }

    private static <T> T empty(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> method.getName().equals("getHeaders") ? Collections.emptyEnumeration() : null));
    }
}
