package export;

import io.claviger.LockClient;
import io.claviger.once.JobRuns;
import io.claviger.once.Once;
import java.io.IOException;
import java.util.List;

/** A failed run records the type of its exception, and the message only on request. */
public class Export {
    public static void main(String[] args) throws InterruptedException {
        try (LockClient client = LockClient.connect(System.getenv("CLAVIGER_URL") + "?connect-timeout=60s&session-ttl=10m")) {
            Once job = client.once("java-export", "v1");
            for (Once each : List.of(job, job.recordingErrorMessages())) {
                try {
                    each.run(attempt -> {
                        throw new IOException("customer 7");
                    });
                } catch (IOException failure) {
                    String reason = JobRuns.of(client).last("java-export", 1, (run, text) -> text.orElse("")).get(0);
                    System.out.println("type: " + reason.contains("IOException") + ", message: " + reason.contains("customer 7"));
                }
            }
        }
    }
}
