package spring;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Channel;
import io.claviger.spring.Idempotent;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.messaging.Message;
import org.springframework.transaction.annotation.Transactional;

/** The refusal of a listener that acknowledges by hand, with the brokers' own classes. No container starts. */
class ListenersTest {
    static class Listeners {
        @RabbitListener(queues = "a", ackMode = "MANUAL")
        @Idempotent("a/{#id}")
        @Transactional
        public void rabbitManual(String id, Channel channel) {}

        @KafkaListener(topics = "t", groupId = "g", autoStartup = "false")
        @Idempotent("b/{#id}")
        @Transactional
        public void kafkaManual(String id, Acknowledgment acknowledgment) {}

        @KafkaListener(topics = "t", groupId = "g", autoStartup = "false")
        @Idempotent("c/{#message.payload}")
        @Transactional
        public void correct(Message<String> message) {}
    }

    @Test
    void theStartNamesEachOfThem() {
        assertThatThrownBy(() -> new SpringApplicationBuilder(Shop.class, Listeners.class)
                        .run(
                                "--claviger.url=local:listeners",
                                "--spring.datasource.hikari.connection-init-sql=" + Shop.RECEIPTS,
                                "--spring.rabbitmq.listener.simple.auto-startup=false"))
                .hasMessageContainingAll("rabbitManual", "kafkaManual", "would therefore never acknowledge")
                .hasMessageNotContaining("correct");
    }
}
