package io.claviger.once;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.claviger.LockClient;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeriodAsKeyTest {
    @Test
    void O44_theRefusalNamesAWayThatKeepsTheKey() throws InterruptedException {
        try (LockClient client = LockClient.connect("local:")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> client.once("create-plan", "monthly"))
                    .withMessageContainingAll("oncePer", "Once.of(client, name, key)");

            Once job = Once.of(client, "create-plan", "monthly");
            assertThat(job.run(attempt -> assertThat(attempt.key()).isEqualTo("monthly")))
                    .isTrue();
        }
    }

    @Test
    void O44_aScheduleIsNoKey_butDataThatResemblesOneIs() {
        try (LockClient client = LockClient.connect("local:")) {
            for (String key : List.of("0 3 * * *", "*/5 8-17 * * MON-FRI", "0 0 3 ? * 6#3", " @Daily")) {
                assertThatIllegalArgumentException()
                        .isThrownBy(() -> client.once("job", key))
                        .withMessageContaining("onceAt");
            }
            for (String key : List.of("@emily", "1 2 3 4 5", "3 * 4 = 12", "*")) {
                assertThatNoException().isThrownBy(() -> client.once("job", key));
            }
        }
    }
}
