package io.claviger.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.mockito.Mockito;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests the line that names the backend. */
@ExtendWith(OutputCaptureExtension.class)
class BackendAnnouncerTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
            .withPropertyValues("claviger.url=local:start");

    private static List<String> lines(CapturedOutput log, String text) {
        return log.getAll().lines().filter(line -> line.contains(text)).toList();
    }

    private static void start(ApplicationContextRunner application) {
        application.run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void oneLineNamesTheBackend_withoutASecret(CapturedOutput log) {
        start(runner);
        start(runner.withPropertyValues("claviger.url=claviger://127.0.0.1:1?label=x", "claviger.password=hunter2"));
        start(runner.withBean("own", LockClient.class, () -> LockClient.connect("local:")));
        BackendAnnouncer.ofUrl("dynamodb:locks?endpoint=http://hunter2");
        BackendAnnouncer.ofUrl("other://app:hunter2?@host");
        BackendAnnouncer.ofPostgres("postgresql://app:hunter2@db:5432/shop", "locks");
        BackendAnnouncer.ofMySql("mysql://app:hunter2@db:3306/shop");

        assertThat(lines(log, "The locks are"))
                .satisfiesExactly(
                        line -> assertThat(line).contains("INFO", "local:", "only within this JVM"),
                        line -> assertThat(line).endsWith("on the server 127.0.0.1:1"),
                        line -> assertThat(line).contains("the bean 'own'", "only within this JVM"),
                        line -> assertThat(line).endsWith("in dynamodb:locks"),
                        line -> assertThat(line).endsWith("in other"),
                        line -> assertThat(line).endsWith("of postgresql://db:5432/shop"),
                        line -> assertThat(line).endsWith("in mysql://db:3306/shop"));
        assertThat(log).doesNotContain("hunter2");
    }

    @Test
    void aMockOfTheClientGetsNoCall() {
        LockClient mock = Mockito.mock(LockClient.class);
        runner.withBean(LockClient.class, () -> mock).run(context -> Mockito.verifyNoInteractions(mock));
    }
}
