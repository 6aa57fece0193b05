package io.claviger.examples.booking;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.testkit.internal.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.qpid.server.SystemLauncher;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.annotation.EnableRabbit;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.support.converter.JacksonJsonMessageConverter;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;

/** Runs the listener of {@code docs/exactly-once.md} that acknowledges by hand, on Apache Qpid's broker. */
@Tag("full")
class BookedConsumerE2eTest {
    private static final String BROKER = """
            {"name": "broker", "modelVersion": "9.0",
             "authenticationproviders": [{"name": "plain", "type": "Plain", "secureOnlyMechanisms": [],
                 "users": [{"name": "guest", "password": "guest", "type": "managed"}]}],
             "ports": [{"name": "amqp", "port": %d, "bindingAddress": "127.0.0.1", "authenticationProvider": "plain",
                 "virtualhostaliases": [{"name": "default", "type": "defaultAlias"}]}],
             "virtualhostnodes": [{"name": "default", "type": "Memory", "defaultVirtualHostNode": "true",
                 "virtualHostInitialConfiguration": "{\\"type\\": \\"Memory\\"}"}]}""";

    @EnableRabbit
    static class Listeners {}

    /** With a prefetch of one, a single message without an acknowledgement would stop the listener. */
    @Test
    void duplicatesAreAcknowledged_andHandledOnce(@TempDir Path folder) throws Exception {
        int port = FreePorts.next();
        SystemLauncher broker = startBroker(folder, port);
        CachingConnectionFactory connections = new CachingConnectionFactory("127.0.0.1", port);
        try {
            new RabbitAdmin(connections).declareQueue(new Queue("booked", false));
            RabbitTemplate sender = new RabbitTemplate(connections);
            sender.setMessageConverter(new JacksonJsonMessageConverter());
            for (int delivery = 0; delivery < 9; delivery++) {
                sender.convertAndSend("booked", new BonusListener.Booked("m" + delivery / 2, "c" + delivery / 2));
            }
            try (ConfigurableApplicationContext shop = startShop(connections)) {
                JdbcClient.MappedQuerySpec<String> bonuses = shop.getBean(JdbcClient.class)
                        .sql("SELECT customer FROM bonus")
                        .query(String.class);
                await("the last message").until(() -> bonuses.list().contains("c4"));
                assertThat(bonuses.list()).containsExactlyInAnyOrder("c0", "c1", "c2", "c3", "c4");
            }
        } finally {
            connections.destroy();
            broker.shutdown();
        }
    }

    private static SystemLauncher startBroker(Path folder, int port) throws Exception {
        SystemLauncher broker = new SystemLauncher();
        broker.startup(Map.of(
                "type",
                "Memory",
                "initialConfigurationLocation",
                settings(folder, port),
                "startupLoggedToSystemOut",
                false,
                "context",
                Map.of("qpid.work_dir", folder.toString())));
        return broker;
    }

    private static String settings(Path folder, int port) throws IOException {
        return Files.writeString(folder.resolve("broker.json"), BROKER.formatted(port))
                .toUri()
                .toString();
    }

    private static ConfigurableApplicationContext startShop(CachingConnectionFactory connections) {
        SimpleRabbitListenerContainerFactory containers = new SimpleRabbitListenerContainerFactory();
        containers.setConnectionFactory(connections);
        containers.setMessageConverter(new JacksonJsonMessageConverter());
        containers.setPrefetchCount(1);
        ApplicationContextInitializer<GenericApplicationContext> withBroker = context -> context.registerBean(
                "rabbitListenerContainerFactory", SimpleRabbitListenerContainerFactory.class, () -> containers);
        return new SpringApplicationBuilder(BookingShop.class, Listeners.class)
                .initializers(withBroker)
                .run("--server.port=0", "--scheduling=false");
    }
}
