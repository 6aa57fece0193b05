package io.claviger.spring.internal.idempotent;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.Writer;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.json.JsonMapper;

/** Tests when a record's component with {@code @JsonIgnore} still belongs to the request. */
@ParameterizedClass
@ValueSource(ints = {2, 3})
class RecordHashTest extends JsonFixture {
    RecordHashTest(int version) {
        super(version);
    }

    record Cents(@JsonIgnore long cents) {
        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static Cents parse(String text) {
            return new Cents(Long.parseLong(text));
        }
    }

    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Built.Builder.class)
    @JsonDeserialize(builder = Built.Builder.class)
    public record Built(String currency, @JsonIgnore long cents) {
        public static class Builder {
            private long cents;

            public Builder withCents(long sent) {
                cents = sent;
                return this;
            }

            public Built build() {
                return new Built("EUR", cents);
            }
        }
    }

    record Mapped(String currency, @JsonIgnore long cents) {
        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static Mapped of(Map<String, Long> parts) {
            return new Mapped("EUR", parts.getOrDefault("cents", 0L));
        }
    }

    @Test
    void O34_anIgnoredComponentCountsIfTheApplicationReadsTheJson() {
        assertSentValueCounts(Cents.class, "\"N\"");
        assertSentValueCounts(Built.class, "{\"cents\": N}");
        assertSentValueCounts(Mapped.class, "{\"cents\": N}");
    }

    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = BuiltInPart.Builder.class)
    @JsonDeserialize(builder = BuiltInPart.Builder.class)
    public record BuiltInPart(String currency, @JsonIgnore long amount) {
        @JsonIgnoreProperties("lines")
        public static class Builder {
            private long amount;

            public Builder withAmount(long sent) {
                amount = sent;
                return this;
            }

            public Builder withLines(Map<Sku, Long> lines) {
                return withAmount(lines.size());
            }

            public BuiltInPart build() {
                return new BuiltInPart("EUR", amount);
            }
        }
    }

    /** Jackson cannot read it as the key of a map. */
    record Sku(int id) {}

    record Unreadable(Map<Sku, Long> lines, @JsonIgnore String trace) {}

    @Test
    void O34_theMapperOfTheApplicationDecidesWhetherAClientCanSendAClass() {
        assertThat(isSame(new BuiltInPart("EUR", 10), new BuiltInPart("EUR", 9999)))
                .isFalse();
        assertThat(isSame(new Unreadable(Map.of(), "a"), new Unreadable(Map.of(), "b")))
                .isTrue();
    }

    public record Stamped(long amount, @JsonIgnore UUID trace) {
        public Stamped(long amount) {
            this(amount, UUID.randomUUID());
        }

        public Stamped(String amount) {
            this(Long.parseLong(amount));
        }
    }

    @Test
    void O34_aShortConstructorDoesNotMakeAnIgnoredComponentCount() {
        assertThat(isSame(new Stamped(1), new Stamped("1"))).isTrue();
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    record Typed(long amount, @JsonIgnore String trace) {}

    @Test
    void O34_aTypeIdDoesNotMakeAnIgnoredComponentCount() {
        assertThat(isSame(new Typed(1, "a"), new Typed(1, "b"))).isTrue();
        assertThat(isSame(new Typed(1, "a"), new Typed(2, "a"))).isFalse();
    }

    public record Constructed(String last, @JsonIgnore String number) {
        public Constructed(String number) {
            this("", number);
        }
    }

    public record Converted(String last, @JsonIgnore String number) {
        public static Converted valueOf(String text) {
            return new Converted("", text);
        }
    }

    public record Parsed(String last, @JsonIgnore String number) {
        public static Parsed fromString(String text) {
            return new Parsed("", text);
        }
    }

    public record Numbered(String last, @JsonIgnore long number) {
        public Numbered(long number) {
            this("", number);
        }
    }

    @Test
    void O34_anIgnoredComponentCountsIfJacksonCreatesTheRecordFromAScalar() {
        assertSentValueCounts(Constructed.class, "\"N\"");
        assertSentValueCounts(Converted.class, "\"N\"");
        assertSentValueCounts(Parsed.class, "\"N\"");
        assertSentValueCounts(Numbered.class, "N");
    }

    public record WithRest(
            @JsonIgnore long amount, @JsonAnySetter Map<String, Object> rest) {}

    public record WithSink(
            @JsonIgnore long amount, @Nullable String note) {
        @JsonAnySetter
        public void drop(String name, Object value) {}
    }

    @Test
    void O34_anIgnoredComponentCountsBesideAnAnySetter() {
        assertAmountCounts(WithRest.class);
        assertAmountCounts(WithSink.class);
    }

    public record Mixed(@JsonIgnore long amount) {
        public static Mixed of(Map<String, Long> whole) {
            return new Mixed(whole.getOrDefault("amount", 0L));
        }
    }

    interface ReadsWhole {
        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static Mixed of(Map<String, Long> whole) {
            return Mixed.of(whole);
        }
    }

    @Test
    void O34_anIgnoredComponentCountsIfAMixInMayFillIt() {
        json = version == 2
                ? new Jackson2Json(new ObjectMapper().addMixIn(Mixed.class, ReadsWhole.class))
                : new Jackson3Json(JsonMapper.builder()
                        .addMixIn(Mixed.class, ReadsWhole.class)
                        .build());
        assertAmountCounts(Mixed.class);
    }

    /** Its parsers and generators do not know their mapper. */
    private static final class FactoryWithoutContext extends JsonFactory {
        private static final long serialVersionUID = 1L;

        @Override
        public JsonParser createParser(ObjectReadContext dropped, String text) {
            return super.createParser(ObjectReadContext.empty(), text);
        }

        @Override
        public JsonGenerator createGenerator(ObjectWriteContext dropped, Writer out) {
            return super.createGenerator(ObjectWriteContext.empty(), out);
        }
    }

    @Test
    void O34_anIgnoredComponentCountsIfTheMapperCannotBeAskedHowItReads() {
        json = new Jackson3Json(JsonMapper.builder(new FactoryWithoutContext()).build());
        assertThat(isSame(new Built("EUR", 10), new Built("EUR", 10))).isTrue();
        assertThat(isSame(new Built("EUR", 10), new Built("EUR", 9999))).isFalse();
    }

    public record Price(long amount) {}

    public record Flat(
            String name, @JsonIgnore @JsonUnwrapped Price price) {}

    @Test
    void O34_anIgnoredComponentCountsIfItIsUnwrapped() {
        assertThat(isSame(new Flat("a", new Price(10)), new Flat("a", new Price(9999))))
                .isFalse();
    }
}
