package io.claviger.examples.shop;

import io.claviger.spring.Locked;
import java.util.UUID;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Sends each invoice once. A repeated call gets the reference of the first one. */
@Service
public class Invoices {
    /** An invoice and the address of its customer. */
    public record Invoice(long id, String address) {}

    private final JdbcClient database;

    Invoices(JdbcClient database) {
        this.database = database;
    }

    @Locked(value = "mail/{#invoice.id}", once = "{#invoice.id}", keep = "90d")
    @Transactional
    public String send(Invoice invoice) {
        String reference = UUID.randomUUID().toString();
        database.sql("INSERT INTO mail VALUES (?, ?)")
                .params(reference, invoice.address())
                .update();
        return reference;
    }
}
