package io.claviger.examples;

import com.amazonaws.services.lambda.runtime.Context;
import com.amazonaws.services.lambda.runtime.RequestHandler;
import io.claviger.LockClient;
import io.claviger.once.Once;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/**
 * An AWS Lambda function that an EventBridge rule starts every day. It succeeds once for each scheduled time, however
 * often the event is delivered. The environment variable {@code LOCK_TABLE} names its table.
 */
public final class ScheduledFunction implements RequestHandler<Map<String, Object>, String> {
    private final LockClient client;
    private final Runnable report;

    /** Called by Lambda, once in each sandbox. */
    public ScheduledFunction() {
        this(LockClient.connect("dynamodb:" + System.getenv("LOCK_TABLE")), () -> System.out.println("reporting"));
    }

    ScheduledFunction(LockClient client, Runnable report) {
        this.client = client;
        this.report = report;
    }

    @Override
    public String handleRequest(Map<String, Object> event, Context context) {
        try {
            Instant scheduled = Instant.parse(String.valueOf(event.get("time")));
            Once job = client.onceAt("report", scheduled, scheduled.plus(Duration.ofDays(1)));
            return job.run(attempt -> report.run()) ? "done" : "already done";
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", interrupted);
        }
    }
}
