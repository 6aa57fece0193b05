package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import jakarta.persistence.AttributeConverter;
import jakarta.persistence.CascadeType;
import jakarta.persistence.Convert;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import jakarta.persistence.Inheritance;
import jakarta.persistence.InheritanceType;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.Lob;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import java.io.Serializable;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hibernate.annotations.DynamicUpdate;
import org.hibernate.annotations.Formula;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.annotations.NotFound;
import org.hibernate.annotations.NotFoundAction;
import org.hibernate.type.SqlTypes;
import org.hibernate.type.descriptor.WrapperOptions;
import org.hibernate.type.descriptor.java.JavaType;
import org.hibernate.type.format.FormatMapper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** Tests updates of entities that the caller's transaction has read before the lock, in many kinds of mappings. {@code lab/platforms/test-locks} also runs it on Hibernate 6. */
class RowComparisonTest {
    private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    private final HikariDataSource pool = new HikariDataSource();
    private final ApplicationContextRunner desk = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
            .withPropertyValues("claviger.url=local:rows")
            .withBean(DataSource.class, () -> pool)
            .withUserConfiguration(Jpa.class, Tickets.class);

    @Embeddable
    public record Code(int region, int number) implements Serializable {}

    @Entity(name = "team")
    public static class Team {
        @EmbeddedId
        Code code = new Code(1, 1);

        int size;
    }

    @Entity(name = "clerk")
    @DynamicUpdate
    public static class Clerk {
        @Id
        long id;

        int solved;
        int logins;
        int visits;

        @OneToMany
        @JoinColumn(name = "watcher")
        List<Ticket> watched = new ArrayList<>();
    }

    @Embeddable
    public static class Price {
        BigDecimal amount = BigDecimal.TEN;

        @ManyToOne(fetch = FetchType.LAZY)
        @Nullable
        Clerk approver;
    }

    /** Has no {@code equals}. */
    public static class Label {
        public String text = "new";
    }

    public static class LabelConverter implements AttributeConverter<Label, String> {
        @Override
        public String convertToDatabaseColumn(Label label) {
            return label.text;
        }

        @Override
        public Label convertToEntityAttribute(String text) {
            Label label = new Label();
            label.text = text;
            return label;
        }
    }

    /** Not every version of Hibernate works with the Jackson of its Spring Boot. */
    static class LabelFormat implements FormatMapper {
        @Override
        public <T> T fromString(CharSequence json, JavaType<T> type, WrapperOptions options) {
            Label label = new Label();
            label.text = json.toString().replaceAll("^\"|\"$", "");
            return type.getJavaTypeClass().cast(label);
        }

        @Override
        public <T> String toString(T label, JavaType<T> type, WrapperOptions options) {
            String text = ((Label) label).text;
            return text.startsWith("[") ? text : '"' + text + '"';
        }
    }

    @Entity(name = "item")
    @Inheritance(strategy = InheritanceType.JOINED)
    public static class Item {
        @Id
        long id = 1;

        int votes;
    }

    @Entity(name = "ticket")
    public static class Ticket extends Item {
        @Embedded
        Price price = new Price();

        @Convert(converter = LabelConverter.class)
        Label label = new Label();

        @JdbcTypeCode(SqlTypes.JSON)
        Label details = new Label();

        @ManyToOne(fetch = FetchType.LAZY)
        @Nullable
        Clerk clerk;

        @ManyToOne
        @NotFound(action = NotFoundAction.IGNORE)
        @Nullable
        Clerk reviewer;

        @ManyToOne(cascade = CascadeType.PERSIST)
        Team team = new Team();

        @ElementCollection
        List<String> tags = new ArrayList<>(List.of("a"));

        @Lob
        byte[] picture = {1};

        @Formula("rand()")
        double luck;

        Instant opened = Instant.ofEpochSecond(1, 123_456_789);
        LocalDate due = LocalDate.EPOCH;
        Thread.State state = Thread.State.NEW;
    }

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Jpa {
        @Bean
        LocalContainerEntityManagerFactoryBean entities(DataSource source) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(source);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setJpaPropertyMap(Map.of(
                    "hibernate.hbm2ddl.auto", "create-only", "hibernate.type.json_format_mapper", new LabelFormat()));
            factory.setManagedTypes(
                    PersistenceManagedTypes.of(Stream.of(Item.class, Ticket.class, Clerk.class, Team.class)
                            .map(Class::getName)
                            .toArray(String[]::new)));
            return factory;
        }

        @Bean
        JpaTransactionManager transactions(EntityManagerFactory entities) {
            return new JpaTransactionManager(entities);
        }
    }

    static class Tickets {
        private final EntityManager entities;

        Tickets(EntityManagerFactory factory) {
            this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        }

        @Transactional
        public void inTransaction(Consumer<EntityManager> work) {
            work.accept(entities);
        }

        @Locked(value = "desk", freshReads = false)
        @Transactional
        public void vote() {
            Ticket ticket = entities.find(Ticket.class, 1L);
            ticket.votes++;
            ticket.team.size++;
            Clerk clerk = entities.find(Clerk.class, 7L);
            clerk.visits++;
            entities.flush();
            clerk.solved++;
        }

        @Locked("desk")
        @Transactional
        public int countVotes() {
            return entities.find(Ticket.class, 1L).votes;
        }
    }

    @BeforeEach
    void connect() {
        pool.setJdbcUrl(url);
        pool.setDriverClassName("org.h2.Driver");
    }

    private static void create(EntityManager entities) {
        Clerk clerk = new Clerk();
        clerk.id = 7;
        Ticket ticket = new Ticket();
        ticket.price.approver = clerk;
        entities.persist(clerk);
        entities.persist(ticket);
        clerk.watched.add(ticket);
    }

    private void voteAfter(Tickets tickets, String otherHolder) {
        tickets.inTransaction(RowComparisonTest::create);
        readAndVoteAfter(tickets, otherHolder);
    }

    private void readAndVoteAfter(Tickets tickets, String otherHolder) {
        tickets.inTransaction(entities -> {
            entities.find(Clerk.class, 7L);
            entities.find(Ticket.class, 1L);
            CompletableFuture.runAsync(() -> new JdbcTemplate(pool).execute(otherHolder))
                    .join();
            tickets.vote();
        });
    }

    private int votes() {
        return Objects.requireNonNull(new JdbcTemplate(pool).queryForObject("SELECT votes FROM item", Integer.class));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            votes          | UPDATE item SET votes = 5
            price          | UPDATE ticket SET amount = 11
            price          | UPDATE ticket SET approver_id = NULL
            clerk          | UPDATE ticket SET clerk_id = 7
            label          | UPDATE ticket SET label = 'urgent'
            details        | UPDATE ticket SET details = JSON '[1]'
            due            | UPDATE ticket SET due = due + 1
            opened         | UPDATE ticket SET opened = CURRENT_TIMESTAMP
            opened         | UPDATE ticket SET opened = TIMESTAMP WITH TIME ZONE '1970-01-01 00:00:01.5Z'
            state          | UPDATE ticket SET state = 1
            size           | UPDATE team SET size = 1
            solved         | UPDATE clerk SET solved = 1
            """)
    void S16_anUpdateOfAStaleEntityRollsBack(String property, String otherHolder) {
        desk.run(context -> {
            assertThatThrownBy(() -> voteAfter(context.getBean(Tickets.class), otherHolder))
                    .hasStackTraceContaining("would overwrite the newer '" + property + "'");
            assertThat(votes()).isNotEqualTo(1);
        });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT 1",
                "UPDATE clerk SET logins = 1",
                "UPDATE ticket SET opened = TIMESTAMP WITH TIME ZONE '1970-01-01 00:00:01Z'"
            })
    void anUpdateThatLosesNothingCommits(String otherHolder) {
        desk.run(context -> {
            voteAfter(context.getBean(Tickets.class), otherHolder);
            assertThat(votes()).isOne();
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            SELECT 1                          | false
            UPDATE item SET votes = 5         | true
            UPDATE ticket SET label = 'new '  | true
            """)
    void S16_aStaleEntityThatIsOnlyReadRollsBackToo(String otherHolder, boolean isRefused) {
        desk.run(context -> {
            Tickets tickets = context.getBean(Tickets.class);
            tickets.inTransaction(RowComparisonTest::create);
            Throwable failure = catchThrowable(() -> tickets.inTransaction(entities -> {
                entities.find(Ticket.class, 1L);
                CompletableFuture.runAsync(() -> new JdbcTemplate(pool).execute(otherHolder))
                        .join();
                assertThat(tickets.countVotes()).isZero();
            }));
            assertThat(String.valueOf(failure)).contains(isRefused ? "@Locked(freshReads = false)" : "null");
        });
    }

    private void voteAfterChangeOfJson(Tickets tickets, String read, String stored) {
        tickets.inTransaction(RowComparisonTest::create);
        new JdbcTemplate(pool).execute("UPDATE ticket SET details = JSON '" + read + "'");
        readAndVoteAfter(tickets, "UPDATE ticket SET details = JSON '" + stored + "'");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            [{"free":3,"sold":2}]             | [{"free":2,"sold":3}]
            [1,2]                             | [2,1]
            [{"id":1,"n":3},{"id":2,"n":5}]   | [{"id":1,"n":5},{"id":2,"n":3}]
            """)
    void aJsonValueIsStaleIfItsPartsHaveMoved(String read, String stored) {
        desk.run(context -> assertThatThrownBy(
                        () -> voteAfterChangeOfJson(context.getBean(Tickets.class), read, stored))
                .hasMessageContaining("details"));
    }

    @Test
    void theTransactionMayHaveWrittenTheEntityItself() {
        desk.run(context -> {
            Tickets tickets = context.getBean(Tickets.class);
            tickets.inTransaction(entities -> {
                create(entities);
                for (int vote = 0; vote < 3; vote++) {
                    tickets.vote();
                    entities.flush();
                }
            });
            assertThat(votes()).isEqualTo(3);
        });
    }
}
