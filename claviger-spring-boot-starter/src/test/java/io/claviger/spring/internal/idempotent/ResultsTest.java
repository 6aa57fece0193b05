package io.claviger.spring.internal.idempotent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.ParameterizedTypeReference;
import tools.jackson.databind.json.JsonMapper;

/** Compares the result of a repetition with the first result itself, with both versions of Jackson. */
@ParameterizedClass
@ValueSource(ints = {2, 3})
class ResultsTest {

    private final int version;
    private Json json;

    ResultsTest(int version) {
        this.version = version;
        this.json = version == 2 ? Jackson2Json.withDefaults() : Jackson3Json.withDefaults();
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    @JsonSubTypes({@JsonSubTypes.Type(value = Card.class, name = "card"), @JsonSubTypes.Type(Declined.class)})
    sealed interface Payment {}

    record Card(String id, long amount) implements Payment {}

    record Declined(String reason) implements Payment {}

    record Invoice(
            UUID id, Instant sent, LocalDate due, BigDecimal total, Optional<Payment> payment, Set<String> tags) {}

    record Page<T>(List<T> content, int total) {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    @JsonSubTypes(@JsonSubTypes.Type(value = Refund.class, name = "refund"))
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public abstract static class Movement {
        public @Nullable String note;

        @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
        public @Nullable String pin;
    }

    public static class Refund extends Movement {
        public long amount;
    }

    public static class Line {
        public String id = "";
    }

    public static class Fee extends Line {
        public long amount = 30;
    }

    public static class Marked extends Line {}

    public static class Broken extends Line {
        public String getDetails() {
            throw new IllegalStateException("no session");
        }
    }

    private String stored(@Nullable Object result, Type type) {
        return new ResultCodec(json, type).write(result);
    }

    private <T> @Nullable Object repeated(T result, ParameterizedTypeReference<T> type) {
        return new ResultCodec(json, type.getType()).read(stored(result, type.getType()));
    }

    private <T> void assertWhole(T result, ParameterizedTypeReference<T> type) {
        assertThat(repeated(result, type)).usingRecursiveComparison().isEqualTo(result);
    }

    @Test
    void O33_aRepetitionEqualsTheFirstResult() {
        Card card = new Card("p1", 4200);
        Invoice invoice = new Invoice(
                UUID.fromString("0f1e2d3c-4b5a-4978-8796-a5b4c3d2e1f0"),
                Instant.ofEpochMilli(1_800_000_000_123L),
                LocalDate.of(2027, 1, 31),
                new BigDecimal("42.00"),
                Optional.of(card),
                Set.of("a", "b"));
        Refund refund = new Refund();
        refund.amount = 7;
        assertWhole(card, new ParameterizedTypeReference<Payment>() {});
        assertWhole(Optional.of(card), new ParameterizedTypeReference<Optional<Payment>>() {});
        assertWhole(Optional.of(card), new ParameterizedTypeReference<Optional<? extends Payment>>() {});
        assertWhole(Optional.empty(), new ParameterizedTypeReference<Optional<Payment>>() {});
        assertWhole(List.of(card, new Declined("limit")), new ParameterizedTypeReference<List<Payment>>() {});
        assertWhole(new Payment[] {card}, new ParameterizedTypeReference<Payment[]>() {});
        assertWhole(List.of(Optional.of(card)), new ParameterizedTypeReference<List<Optional<Payment>>>() {});
        assertWhole(Optional.of(List.of(card)), new ParameterizedTypeReference<Optional<List<Payment>>>() {});
        assertWhole(Map.of(1L, Optional.of(card)), new ParameterizedTypeReference<Map<Long, Optional<Payment>>>() {});
        assertWhole(invoice, new ParameterizedTypeReference<Invoice>() {});
        assertWhole(List.of(invoice), new ParameterizedTypeReference<List<Invoice>>() {});
        assertWhole(new Page<>(List.of(invoice), 1), new ParameterizedTypeReference<Page<Invoice>>() {});
        assertWhole(Optional.of(refund), new ParameterizedTypeReference<Optional<Movement>>() {});
        assertWhole(List.of(refund), new ParameterizedTypeReference<List<Movement>>() {});
    }

    @Test
    void aWriteOnlyPropertyIsNeverStored() {
        Refund refund = new Refund();
        refund.pin = "s3cret";
        Type type = new ParameterizedTypeReference<Optional<Movement>>() {}.getType();
        assertThat(stored(Optional.of(refund), type)).contains("amount").doesNotContain("s3cret");
    }

    @Test
    void O33_aSubclassThatCannotComeBackIsRefused() {
        Type lines = new ParameterizedTypeReference<List<Line>>() {}.getType();
        assertThat(stored(List.of(new Line(), new Marked()), lines)).isEqualTo("[{\"id\":\"\"},{\"id\":\"\"}]");
        assertThatThrownBy(() -> stored(List.of(new Fee()), lines)).hasMessageContaining("@JsonTypeInfo");
        assertThatThrownBy(() -> stored(List.of(new Broken()), lines)).hasMessageContaining("no session");
    }

    public static class Fluent {
        public String id = "";
        private long amount;
        private transient long cached;

        @JsonProperty
        private String currency = "";

        public long amount() {
            return amount;
        }

        public long cached() {
            return cached;
        }

        public String currency() {
            return currency;
        }
    }

    @Test
    void O33_aFieldWhoseAccessorJacksonMissesIsRefused() {
        ParameterizedTypeReference<Map<String, Page<Fluent>>> type = new ParameterizedTypeReference<>() {};
        Fluent line = new Fluent();
        line.currency = "EUR";
        line.cached = 1;
        Map<String, Page<Fluent>> result = Map.of("a", new Page<>(List.of(line), 1));
        assertThat(stored(result, type.getType())).contains("EUR");
        line.amount = 4200;
        assertThatThrownBy(() -> stored(result, type.getType())).hasMessageContaining("amount() of Fluent");
    }

    /** As the generators of value classes write it. */
    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(as = FullReport.class)
    @tools.jackson.databind.annotation.JsonDeserialize(as = FullReport.class)
    public abstract static class Report {
        public String id = "";
    }

    public static class FullReport extends Report {
        public String text = "";
    }

    @Test
    void aSubclassThatComesBackIsKept() {
        ParameterizedTypeReference<List<Report>> reports = new ParameterizedTypeReference<>() {};
        FullReport report = new FullReport();
        report.text = "short";
        assertWhole(List.of(report), reports);
    }

    record Folder(List<Report> reports) {}

    /** A mapper would reuse the serializer that it has made for the declared class. */
    @Test
    void theResultOfOneMethodDoesNotChangeThatOfAnother() {
        FullReport report = new FullReport();
        report.text = "whole";
        assertWhole(List.of(report), new ParameterizedTypeReference<List<Report>>() {});
        assertWhole(new Folder(List.of(report)), new ParameterizedTypeReference<Folder>() {});
    }

    record Hidden(String id, @JsonIgnore @Nullable String secret) {}

    @Test
    void theDocumentedLossesAreAccepted() {
        assertThat(repeated(List.of(new Hidden("a", "b")), new ParameterizedTypeReference<List<Hidden>>() {}))
                .isEqualTo(List.of(new Hidden("a", null)));
        assertThat(repeated(Map.of("n", 1L), new ParameterizedTypeReference<Map<String, Object>>() {}))
                .isEqualTo(Map.of("n", 1));
    }

    @Test
    void aReceiptWithOnlyTheDeclaredPropertiesIsStillRead() {
        Type type = new ParameterizedTypeReference<Optional<Movement>>() {}.getType();
        assertThat(new ResultCodec(json, type).read("{\"type\":\"refund\"}"))
                .usingRecursiveComparison()
                .isEqualTo(Optional.of(new Refund()));
        Type reports = new ParameterizedTypeReference<List<Report>>() {}.getType();
        assertThat(new ResultCodec(json, reports).read("[{\"id\":\"\"}]"))
                .usingRecursiveComparison()
                .isEqualTo(List.of(new FullReport()));
    }

    record Balance(long inCents) {}

    static class OwnMapper2 extends ObjectMapper {
        private static final long serialVersionUID = 1L;
    }

    static class OwnMapper3 extends JsonMapper {
        private static final long serialVersionUID = 1L;

        OwnMapper3() {
            super(JsonMapper.builder()
                    .propertyNamingStrategy(tools.jackson.databind.PropertyNamingStrategies.SNAKE_CASE));
        }
    }

    @Test
    void aMapperOfTheApplicationsOwnClassKeepsItsSettings() {
        json = version == 2
                ? new Jackson2Json(new OwnMapper2().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE))
                : new Jackson3Json(new OwnMapper3());
        assertThat(stored(new Balance(7), Balance.class)).isEqualTo("{\"in_cents\":7}");
        assertWhole(new Balance(7), new ParameterizedTypeReference<Balance>() {});
    }

    public static class Money {
        public final long cents;
        public final String currency;

        private Money(long cents, String currency) {
            this.cents = cents;
            this.currency = currency;
        }
    }

    @Test
    void aClassThatJacksonCannotCreateIsRefused() {
        assertThatThrownBy(() -> stored(new Money(1, "EUR"), Money.class)).hasMessageContaining("Money");
    }
}
