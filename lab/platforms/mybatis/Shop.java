package shop;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.spring.Locked;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

/** An application that names no version of Spring Boot. See ../versions.py. */
@EnableAutoConfiguration
public class Shop {
    @Locked("order")
    public List<String> charge() {
        return CurrentLeases.get().stream().map(Lease::name).toList();
    }

    public static void main(String[] args) {
        try (ConfigurableApplicationContext context = SpringApplication.run(Shop.class, args)) {
            List<String> locks = context.getBean(Shop.class).charge();
            System.out.println("a method holds " + locks + " on Spring Boot " + SpringBootVersion.getVersion());
        }
    }
}
