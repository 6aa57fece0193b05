package io.claviger.examples;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fence.DynamoFence;
import io.claviger.fence.FenceFilter;
import io.claviger.fence.FencedDataSource;
import io.claviger.fence.FencedHttpClient;
import io.claviger.micrometer.LockMetrics;
import io.claviger.micrometer.LockObservations;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import jakarta.servlet.ServletContext;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.sql.SQLException;
import javax.sql.DataSource;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;

/** The examples of {@code docs/fencing.md} and {@code docs/monitoring.md}, word for word. */
final class FencingExamples {
    /** The work on an order. */
    interface Orders {
        void pay(DataSource database, int order) throws SQLException;
    }

    private final Orders work;

    FencingExamples(Orders work) {
        this.work = work;
    }

    void database(LockClient client, DataSource pool) throws Exception {
        DataSource orders = FencedDataSource.over(pool);
        client.runLocked("orders/7", lease -> work.pay(orders, 7));
    }

    void ownLease(Lease lease, DataSource orders) throws Exception {
        try (lease) {
            CurrentLeases.run(lease, held -> work.pay(orders, 7));
        }
    }

    void http(LockClient client, HttpRequest payment) throws Exception {
        HttpClient http = FencedHttpClient.over(HttpClient.newHttpClient());
        client.runLocked("orders/7", lease -> http.send(payment, BodyHandlers.discarding()));
    }

    void filter(ServletContext context) {
        context.addFilter("fence", new FenceFilter()).addMappingForUrlPatterns(null, false, "/*");
    }

    DynamoDbClient items() {
        DynamoDbClient orders = DynamoDbClient.builder()
                .overrideConfiguration(config -> config.addExecutionInterceptor(new DynamoFence()))
                .build();

        return orders;
    }

    LockClient measured(MeterRegistry meters, ObservationRegistry observations) {
        LockClient client = LockClient.connect("claviger://localhost")
                .withListener(new LockMetrics(meters))
                .withListener(new LockObservations(observations));

        return client;
    }

    void named(LockClient plain, MeterRegistry meters) {
        LockClient client = plain.withListener(new LockMetrics(meters, name -> name.startsWith("jobs/")));
        client.close();
    }
}
