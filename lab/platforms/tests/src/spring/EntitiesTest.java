package spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.spring.IdempotencyKeyReusedException;
import io.claviger.spring.Idempotent;
import io.claviger.spring.LockBusyException;
import jakarta.persistence.EntityManager;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import spring.Shop.Ticket;

/** Entities as the results of idempotent methods, and locks on their repository. */
@SpringBootTest(properties = {
    "claviger.url=local:entities",
    "spring.jackson.property-naming-strategy=SNAKE_CASE",
    "spring.datasource.hikari.maximum-pool-size=1",
    "spring.datasource.hikari.connection-init-sql=" + Shop.RECEIPTS
})
@Import(EntitiesTest.Sales.class)
class EntitiesTest {
    record Order(int seatCount) {}

    static class Sales {
        private final EntityManager entities;

        Sales(EntityManager entities) {
            this.entities = entities;
        }

        @Idempotent(value = "sale/{#key}", request = "#order")
        @Transactional
        public List<Ticket> sell(String key, Order order) {
            Ticket ticket = new Ticket();
            ticket.seatCount = order.seatCount();
            entities.persist(ticket);
            return List.of(ticket);
        }

        @Idempotent(value = "seat/{#key}", request = "#id")
        @Transactional
        public Optional<Ticket> addSeat(String key, long id) {
            Ticket ticket = entities.find(Ticket.class, id);
            ticket.seatCount++;
            return Optional.of(ticket);
        }
    }

    @Autowired
    private Sales sales;

    @Autowired
    private Tickets tickets;

    @Autowired
    private JdbcTemplate database;

    @Autowired
    private TransactionTemplate transactions;

    @Test
    void aRepetitionHasTheGeneratedValues() {
        Ticket first = sales.sell("a", new Order(11)).get(0);
        assertThat(first).hasNoNullFieldsOrProperties();
        assertThat(sales.sell("a", new Order(11)).get(0)).usingRecursiveComparison().isEqualTo(first);
        assertThatThrownBy(() -> sales.sell("a", new Order(12))).isInstanceOf(IdempotencyKeyReusedException.class);
        assertThat(tickets.countBySeatCount(11)).isOne();
    }

    @Test
    void aRepetitionHasTheVersionAfterTheFlush() {
        long id = tickets.save(new Ticket()).id;
        assertThat(sales.addSeat("b", id).orElseThrow().version).isOne();
        assertThat(sales.addSeat("b", id).orElseThrow().version).isOne();
        assertThat(seats(id)).isOne();
    }

    @Test
    void theApplicationsMapperWritesTheResult() {
        sales.sell("c", new Order(13));
        assertThat(database.queryForObject("SELECT result FROM claviger_receipt WHERE run_key = 'c'", byte[].class))
                .asString()
                .contains("\"seat_count\":13");
    }

    @Test
    void theMethodsOfARepositoryTakeTheirLocks() throws Exception {
        try (LockClient other = LockClient.connect("local:entities");
                Lease held = other.lock("tickets/700").tryAcquire().orElseThrow()) {
            assertThatThrownBy(() -> tickets.countBySeatCount(700)).isInstanceOf(LockBusyException.class);
            assertThatThrownBy(() -> tickets.existsById(700L)).isInstanceOf(LockBusyException.class);
        }
        assertThat(tickets.countBySeatCount(700)).isZero();
        assertThat(tickets.existsById(700L)).isFalse();
        assertThat(tickets.heldLocks(700)).containsExactly("tickets/700");
    }

    @Test
    void aMethodOfARepositorySucceedsOnce() {
        long id = tickets.save(new Ticket()).id;
        transactions.executeWithoutResult(transaction -> {
            tickets.addSeat(id);
            transaction.setRollbackOnly();
        });
        assertThat(seats(id)).isZero();
        tickets.addSeat(id);
        tickets.addSeat(id);
        assertThat(seats(id)).isOne();
    }

    private int seats(long id) {
        return tickets.findById(id).orElseThrow().seatCount;
    }
}
