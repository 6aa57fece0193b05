package io.claviger.spring.internal.idempotent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.Writer;
import java.math.BigInteger;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.InputStreamSource;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.json.JsonMapper;

/** Tests which of the fields that are hidden from JSON belong to a request. */
@ParameterizedClass
@ValueSource(ints = {2, 3})
class HiddenFieldsTest extends JsonFixture {
    HiddenFieldsTest(int version) {
        super(version);
    }

    record Transfer(
            long cents,
            @JsonIgnore @Nullable String account,
            @JsonIgnore @Nullable String trace) {}

    record Parsed(@JsonIgnore long cents) {
        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static Parsed of(String text) {
            return new Parsed(Long.parseLong(text));
        }
    }

    public static class InTransient {
        public transient long cents;

        public void setAmount(long amount) {
            cents = 100 * amount;
        }
    }

    public static class BehindGetter {
        private long cents;

        @JsonIgnore
        public long getCents() {
            return cents;
        }

        @JsonProperty
        public void setAmount(long amount) {
            cents = 100 * amount;
        }
    }

    @JsonIgnoreProperties("cents")
    public static class NamedOnClass {
        public long cents;

        public void setAmount(long amount) {
            cents = 100 * amount;
        }
    }

    private Object sent(Class<?> type, int amount) {
        String text = type == Parsed.class ? "\"" + amount + "\"" : "{\"amount\": " + amount + "}";
        return Objects.requireNonNull(json.read(text, type));
    }

    @ParameterizedTest
    @ValueSource(classes = {Parsed.class, InTransient.class, BehindGetter.class, NamedOnClass.class})
    void O34_aHiddenValueIsRefusedUntilTheMethodNamesIt(Class<?> type) {
        assertThatThrownBy(() -> hashOf(sent(type, 10)))
                .hasMessageContainingAll(type.getSimpleName(), "compare = \"cents\"", "ignore = \"cents\"");
        hiddenFields = new HiddenFields(List.of("cents"), List.of());
        assertThat(isSame(sent(type, 10), sent(type, 10))).isTrue();
        assertThat(isSame(sent(type, 10), sent(type, 9999))).isFalse();
        hiddenFields = new HiddenFields(List.of(), List.of("cents"));
        assertThat(isSame(sent(type, 10), sent(type, 9999))).isTrue();
    }

    @Test
    void O34_aComparedFieldThatWasNullMustStayNull() {
        hiddenFields = new HiddenFields(List.of("account"), List.of("trace"));
        assertThat(isSame(new Transfer(1, null, "a"), new Transfer(1, null, "b")))
                .isTrue();
        assertThat(isSame(new Transfer(1, null, null), new Transfer(1, "B", null)))
                .isFalse();
    }

    record Traced(@JsonIgnore String cents, List<Transfer> parts) {}

    @Test
    void O34_aVisibleFieldCountsDespiteAnIgnoredOneWithItsName() {
        hiddenFields = new HiddenFields(List.of(), List.of("cents"));
        Traced one = new Traced("a", List.of(new Transfer(1, null, null)));
        assertThat(isSame(one, new Traced("b", one.parts()))).isTrue();
        assertThat(isSame(one, new Traced("a", List.of(new Transfer(2, null, null)))))
                .isFalse();
    }

    record Form(
            @JsonIgnore Instant arrivedAt,
            @JsonIgnore @Nullable InputStreamSource file,
            @JsonIgnore List<InputStreamSource> more,
            @JsonIgnore List<String> unused,
            @JsonIgnore int count) {
        Form(int second, int file, int more) {
            this(Instant.ofEpochSecond(second), upload(file), List.of(upload(more)), List.of(), 0);
        }

        private static InputStreamSource upload(int content) {
            return new ByteArrayResource(new byte[] {(byte) content});
        }
    }

    @Test
    void O34_uploadsTimesAndUnsetFieldsNeedNoName() {
        assertThat(isSame(new Form(1, 1, 1), new Form(2, 1, 1))).isTrue();
        assertThat(isSame(new Form(1, 1, 1), new Form(1, 2, 1))).isFalse();
        assertThat(isSame(new Form(1, 1, 1), new Form(1, 1, 2))).isFalse();
    }

    public static class ParsedDue {
        @JsonIgnore
        public Instant due = Instant.EPOCH;

        @JsonProperty("due_at")
        void parse(String text) {
            due = Instant.parse(text);
        }
    }

    public static class TransientDue {
        public transient Instant due = Instant.EPOCH;

        public void setDue(Instant due) {
            this.due = due;
        }
    }

    @Test
    void O34_aTimeThatAClientMayHaveSentNeedsAName() {
        for (Object request : List.of(new ParsedDue(), new TransientDue())) {
            assertThatThrownBy(() -> hashOf(request)).hasMessageContaining("compare = \"due\"");
        }
    }

    /** As jsonschema2pojo writes it, with the usual idiom for a password. */
    public static class Generated {
        @JsonIgnore
        private final Map<String, Object> additional = new HashMap<>();

        @JsonIgnore
        String password = "";

        @JsonAnySetter
        public void add(String name, Object value) {
            additional.put(name, value);
        }

        @JsonProperty
        public void setPassword(String password) {
            this.password = password;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"password\": \"a\"}", "{\"other\": 1}"})
    void O34_aFieldThatIsDeclaredAsInputNeedsNoName(String text) {
        assertThat(isSame(new Generated(), Objects.requireNonNull(json.read(text, Generated.class))))
                .isFalse();
    }

    private static String earlierHash(String fields) {
        return RequestHasher.sha256("1:k{" + fields + "}");
    }

    @Test
    void O34_aRetryMatchesAnEarlierReceiptWhicheverHiddenFieldsThatCovers() {
        hiddenFields = new HiddenFields(List.of("account"), List.of("trace"));
        for (String fields : List.of("5:cents=1", "5:cents=1,7:account=1:A", "5:cents=1,5:trace=1:t,7:account=1:A")) {
            assertThat(hashOf(new Transfer(1, "A", "t")).matches(earlierHash(fields), "{}"))
                    .isTrue();
            assertThat(hashOf(new Transfer(2, "A", "t")).matches(earlierHash(fields), "{}"))
                    .isFalse();
        }
    }

    @Test
    void O34_aSecondHashCountsOnlyIfTheFirstCannotBeReproduced() {
        hiddenFields = new HiddenFields(List.of("account"), List.of("trace"));
        String bits =
                new BigInteger("1" + earlierHash("5:cents=1"), 16).toString(2).substring(1);
        String rest = "{}\n" + bits.replace('0', ' ').replace('1', '\t');
        assertThat(hashOf(new Transfer(1, "A", "u")).matches(earlierHash("5:cents=1,5:trace=1:t,7:account=1:A"), rest))
                .isTrue();
        assertThat(hashOf(new Transfer(1, "B", null)).matches(earlierHash("5:cents=1,7:account=1:A"), rest))
                .isFalse();
    }

    /** Its generators do not know their mapper. */
    private static final class FactoryWithoutContext extends JsonFactory {
        private static final long serialVersionUID = 1L;

        @Override
        public JsonGenerator createGenerator(ObjectWriteContext dropped, Writer out) {
            return super.createGenerator(ObjectWriteContext.empty(), out);
        }
    }

    @Test
    void aMapperMayHaveItsOwnFactory() {
        json = new Jackson3Json(JsonMapper.builder(new FactoryWithoutContext()).build());
        assertThat(hashOf(new Transfer(1, null, null)).text()).isEqualTo(earlierHash("5:cents=1"));
    }
}
