package io.claviger.examples.shop;

import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;

/** A shop that runs in several instances. All of them get each order, and all of them start the report. */
@SpringBootApplication
@EnableScheduling
public class Shop {
    public static void main(String[] args) {
        new SpringApplicationBuilder(Shop.class).web(WebApplicationType.NONE).run(args);
    }

    @Bean
    ApplicationRunner firstOrder(Orders orders) {
        return arguments -> orders.charge(1);
    }
}
