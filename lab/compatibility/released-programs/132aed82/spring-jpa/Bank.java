package bank;

import io.claviger.spring.Locked;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.stream.IntStream;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** The check of a web request reads the entity that its locked method changes. Both share a persistence context. */
@SpringBootApplication
@EnableMethodSecurity
public class Bank {
    @Entity(name = "account")
    public static class Account {
        @Id
        long id;

        String holder;
        int balance;
    }

    @Component("accounts")
    public static class Accounts {
        @PersistenceContext
        EntityManager entities;

        public boolean belongsTo(long id, String user) {
            return entities.find(Account.class, id).holder.equals(user);
        }

        @PreAuthorize("@accounts.belongsTo(#id, authentication.name)")
        @Locked("account/{#id}")
        @Transactional
        public void deposit(long id) throws InterruptedException {
            Account account = entities.find(Account.class, id);
            Thread.sleep(300);
            account.balance++;
        }
    }

    @RestController
    public static class Api {
        @Autowired
        Accounts accounts;

        @GetMapping("/{id}")
        void deposit(@PathVariable long id) throws InterruptedException {
            SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("owner", "", "USER"));
            accounts.deposit(id);
        }
    }

    public static void main(String[] args) {
        String[] settings = {"--claviger.url=local:", "--server.address=127.0.0.1", "--server.port=0"};
        try (var context = SpringApplication.run(Bank.class, settings)) {
            JdbcTemplate sql = context.getBean(JdbcTemplate.class);
            sql.update("INSERT INTO account (id, holder, balance) VALUES (1, 'owner', 0)");
            String url = context.getEnvironment().resolvePlaceholders("http://127.0.0.1:${local.server.port}/1");
            HttpRequest request = HttpRequest.newBuilder(URI.create(url)).build();
            HttpClient http = HttpClient.newHttpClient();
            var responses = IntStream.range(0, 5)
                    .mapToObj(i -> http.sendAsync(request, HttpResponse.BodyHandlers.discarding()))
                    .toList();
            System.out.println("statuses: "
                    + responses.stream().map(each -> each.join().statusCode()).toList());
            System.out.println("balance: " + sql.queryForObject("SELECT balance FROM account", Integer.class));
        }
    }
}
