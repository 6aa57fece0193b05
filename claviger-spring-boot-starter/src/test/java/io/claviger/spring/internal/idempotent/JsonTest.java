package io.claviger.spring.internal.idempotent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.jsontype.impl.LaissezFaireSubTypeValidator;
import java.io.ByteArrayInputStream;
import java.io.Writer;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Currency;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.ResolvableType;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.InputStreamResource;
import org.springframework.core.io.InputStreamSource;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.BasicPolymorphicTypeValidator;

/** Tests results and the hashes of requests with both versions of Jackson. */
@ParameterizedClass
@ValueSource(ints = {2, 3})
class JsonTest {
    private static final IdempotencyKey KEY = new IdempotencyKey("{}", "k", "k");

    private final int version;
    private Json json;

    JsonTest(int version) {
        this.version = version;
        this.json = version == 2 ? Jackson2Json.withDefaults() : Jackson3Json.withDefaults();
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes({@JsonSubTypes.Type(Deposit.class), @JsonSubTypes.Type(Withdrawal.class)})
    interface Transfer {}

    record Deposit(BigDecimal amount) implements Transfer {}

    record Withdrawal(BigDecimal amount) implements Transfer {}

    record Visit(
            @JsonProperty(access = JsonProperty.Access.READ_ONLY)
            long id,

            OffsetDateTime time,
            Set<String> tags,
            Map<String, Object> extra) {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
    interface Anything {}

    record Something(int id) implements Anything {}

    public static class Account {
        @JsonProperty(access = JsonProperty.Access.READ_ONLY)
        public long id;

        @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
        public String password = "";

        @JsonIgnore
        String pin = "";

        @JsonIgnore
        public UUID trace = UUID.randomUUID();

        @JsonProperty
        public void setPin(String pin) {
            this.pin = pin;
        }

        public List<String> getLabels() {
            return List.of("account " + id);
        }
    }

    public static class SavingsAccount extends Account {
        public int rate = 3;
    }

    private static Account account(long id, String password, String pin) {
        Account account = new Account();
        account.id = id;
        account.password = password;
        account.setPin(pin);
        return account;
    }

    private @Nullable Object repeated(@Nullable Object result, Class<?> type, Class<?>... generics) {
        Type declared = generics.length == 0
                ? type
                : ResolvableType.forClassWithGenerics(type, generics).getType();
        ResultCodec codec = new ResultCodec(json, declared, new MethodWarnings("a method"));
        String stored = codec.write(result, text -> true);
        Object again = codec.read(stored);
        assertThat(json.write(again, declared, Json.Typing.ACTUAL))
                .isEqualTo(stored)
                .doesNotContain("s3cret");
        return again;
    }

    private String hash(Object request) {
        return hashes(request).first();
    }

    private RequestHash hashes(Object request) {
        return RequestHasher.hash(KEY, request, json, new HashMap<>());
    }

    @Test
    void aResultComesBackWithTheSameJson() {
        Visit visit = new Visit(
                7,
                OffsetDateTime.parse("2027-01-02T10:00+02:00"),
                new LinkedHashSet<>(List.of("b", "a")),
                Map.of("price", new BigDecimal("10.50")));
        assertThat(repeated(visit, Visit.class)).isEqualTo(visit);
        assertThat(repeated(null, Visit.class)).isNull();
        assertThat(repeated(7L, long.class)).isEqualTo(7L);
        assertThat(repeated(Optional.of(visit), Optional.class, Visit.class)).isEqualTo(Optional.of(visit));
        assertThat(repeated(Optional.empty(), Optional.class, Visit.class)).isEqualTo(Optional.empty());
        List<Transfer> transfers = List.of(new Deposit(BigDecimal.ONE), new Withdrawal(BigDecimal.TEN));
        assertThat(repeated(transfers, List.class, Transfer.class)).isEqualTo(transfers);
        assertThat(repeated(account(7, "s3cret", "s3cret"), Account.class)).hasFieldOrPropertyWithValue("id", 7L);
    }

    @Test
    void onlyTheDeclaredTypeIsRead() {
        assertThatThrownBy(() -> repeated(new SavingsAccount(), Account.class)).hasMessageContaining("other JSON");
        assertThatThrownBy(() -> repeated(new Something(1), Anything.class)).hasMessageContaining("denied");
        Json typing = version == 2
                ? new Jackson2Json(new ObjectMapper().activateDefaultTyping(LaissezFaireSubTypeValidator.instance))
                : new Jackson3Json(JsonMapper.builder()
                        .activateDefaultTyping(BasicPolymorphicTypeValidator.builder()
                                .allowIfBaseType(Object.class)
                                .build())
                        .build());
        assertThat(typing.read("[\"java.util.Date\", 1]", Object.class)).isEqualTo(List.of("java.util.Date", 1));
    }

    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Pet(@JsonAlias("title") String name, int age) {}

    @Test
    void aLaterClassMayAddRemoveAndAliasProperties() {
        ResultCodec codec = new ResultCodec(json, Pet.class, new MethodWarnings("a method"));
        for (String stored : List.of("{'name':'leo'}", "{'name':'leo','age':0,'owner':'ann'}", "{'title':'leo'}")) {
            assertThat(codec.read(stored.replace('\'', '"'))).isEqualTo(new Pet("leo", 0));
        }
        assertThatThrownBy(() -> codec.read("{\"label\":\"leo\",\"age\":1}")).hasMessageContaining("'label'");
    }

    record Order(
            Set<DayOfWeek> days,
            Map<String, Object> options,
            @Nullable String later) {}

    /** Receipts outlive releases, so this text must never change. */
    @Test
    void O34_theHashedTextIsTheSameEverywhere() {
        Order order = new Order(
                new LinkedHashSet<>(List.of(DayOfWeek.MONDAY, DayOfWeek.FRIDAY)),
                Map.of(
                        "b",
                        List.of(true, 10.50, 100, new byte[] {1}),
                        "a",
                        LocalDate.of(2027, 1, 2),
                        "c",
                        Currency.getInstance("EUR"),
                        "d",
                        new Deposit(BigDecimal.ONE),
                        "e",
                        Optional.empty()),
                null);
        assertThat(hash(order))
                .isEqualTo(RequestHasher.sha256("1:k{4:days=[6:FRIDAY,6:MONDAY],7:options={1:a=10:2027-01-02,"
                        + "1:b=[true,10.5,1E+2,4:AQ==],1:c=3:EUR,1:d={5:@type=7:Deposit,6:amount=1},1:e=null}}"));
    }

    @Test
    void O34_theHashCoversWhatAClientCanSend() {
        assertThat(hash(account(1, "a", "1"))).isEqualTo(hash(account(2, "a", "1")));
        assertThat(Stream.of(
                                account(1, "a", "1"),
                                account(1, "b", "1"),
                                account(1, "a", "2"),
                                new Deposit(BigDecimal.ONE),
                                new Withdrawal(BigDecimal.ONE),
                                List.of("a", "b"),
                                List.of("b", "a"),
                                List.of("a,1:b"),
                                "1",
                                1)
                        .map(this::hash))
                .doesNotHaveDuplicates();
        List<Object> cycle = new ArrayList<>();
        cycle.add(List.of(cycle));
        assertThatThrownBy(() -> hash(cycle)).hasMessageContaining("contains itself");
    }

    @JsonIgnoreProperties("session")
    public static class Login {
        public UUID session = UUID.randomUUID();
        private final UUID trace = UUID.randomUUID();
        transient String password = "";
        boolean isKept;

        @JsonIgnore
        @JsonAnySetter
        final Map<String, String> others = new HashMap<>();

        @JsonIgnore
        public UUID getTrace() {
            return trace;
        }

        public void setKept(boolean kept) {
            isKept = kept;
        }

        public void setPassword(String password) {
            this.password = password;
        }
    }

    record Card(String number) {
        @JsonValue
        String masked() {
            return "****";
        }
    }

    public static class Token {
        @JsonIgnore
        final String value;

        @JsonCreator
        public Token(@JsonProperty("secret") String secret) {
            value = secret;
        }
    }

    interface Command {}

    record Open(int id) implements Command {}

    record Close(int id) implements Command {}

    @Test
    void O34_requestsThatLookAlikeHaveDifferentHashes() {
        assertThat(hash(new Login())).isEqualTo(hash(new Login()));
        Login withPassword = new Login();
        withPassword.setPassword("a");
        Login withOther = new Login();
        withOther.others.put("a", "b");
        InputStreamSource upload = () -> new ByteArrayInputStream(new byte[] {1});
        assertThat(hash(upload)).isEqualTo(hash(new ByteArrayResource(new byte[] {1})));
        assertThat(Stream.of(
                                new Login(),
                                withPassword,
                                withOther,
                                new Card("1"),
                                new Card("2"),
                                new Token("1"),
                                new Token("2"),
                                new Open(1),
                                new Close(1),
                                Collections.singletonMap("phone", null),
                                Collections.singletonMap("mail", null),
                                upload,
                                new ByteArrayResource(new byte[] {2}))
                        .map(this::hash))
                .doesNotHaveDuplicates();
        assertThatThrownBy(() -> hash(new InputStreamResource(upload.getInputStream())))
                .hasMessageContaining("in advance");
    }

    record Booking(
            String item,
            @JsonIgnore long arrived,

            @JsonProperty(access = JsonProperty.Access.READ_ONLY)
            long id) {}

    record Renamed(
            @JsonProperty("what") String item, @JsonIgnore long arrived, List<Booking> parts) {}

    /** Has the accessors that Lombok would write. */
    public static class Contact {
        private String eMail;

        @JsonIgnore
        public long arrived = System.nanoTime();

        Contact(String eMail) {
            this.eMail = eMail;
        }

        public String getEMail() {
            return eMail;
        }

        public void setEMail(String eMail) {
            this.eMail = eMail;
        }
    }

    private boolean isSame(Object first, Object retry) {
        RequestHash written = hashes(first);
        return hashes(retry).isOfSameRequest(RequestHash.stored(written.first(), "{}" + written.trailer()));
    }

    @Test
    void O34_theSecondHashLeavesOutOnlyWhatJacksonIgnores() {
        assertThat(isSame(new Booking("tea", 1, 1), new Booking("tea", 2, 1))).isTrue();
        assertThat(isSame(new Booking("tea", 1, 1), new Booking("tea", 1, 2))).isTrue();
        assertThat(isSame(new Booking("tea", 1, 1), new Booking("rum", 1, 1))).isFalse();
        Renamed whole = new Renamed("a", 1, List.of(new Booking("tea", 1, 1)));
        assertThat(isSame(whole, new Renamed("a", 2, List.of(new Booking("tea", 2, 2)))))
                .isTrue();
        assertThat(isSame(whole, new Renamed("b", 1, whole.parts()))).isFalse();
        assertThat(isSame(new Contact("a"), new Contact("a"))).isTrue();
        assertThat(isSame(new Contact("a"), new Contact("b"))).isFalse();
        assertThat(isSame(account(1, "a", "1"), account(1, "b", "1"))).isFalse();
        assertThat(isSame(account(1, "a", "1"), account(1, "a", "2"))).isFalse();
        assertThat(isSame(new Token("1"), new Token("2"))).isFalse();
        assertThat(hashes(new Open(1)).trailer()).isEmpty();
    }

    public static class ParsedAmount {
        private long amount;

        @JsonIgnore
        public long getAmount() {
            return amount;
        }

        @JsonSetter("amount")
        public void setAmountText(String text) {
            amount = Long.parseLong(text);
        }
    }

    public static class RenamedAmount {
        @JsonProperty("amount")
        private long cents;

        @JsonIgnore
        public long getCents() {
            return cents;
        }

        @JsonIgnore
        public BigDecimal getAmount() {
            return BigDecimal.valueOf(cents, 2);
        }
    }

    @Test
    void O34_aValueCountsIfOnlyAnotherAccessorOfItsNameIsIgnored() {
        for (Class<?> type : List.of(ParsedAmount.class, RenamedAmount.class)) {
            Object small = Objects.requireNonNull(json.read("{\"amount\": \"10\"}", type));
            Object large = Objects.requireNonNull(json.read("{\"amount\": \"9999\"}", type));
            assertThat(isSame(small, large)).as(type.getSimpleName()).isFalse();
        }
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

            public Builder withLines(Map<Deposit, Long> lines) {
                return withAmount(lines.size());
            }

            public BuiltInPart build() {
                return new BuiltInPart("EUR", amount);
            }
        }
    }

    record Unreadable(Map<Deposit, Long> lines, @JsonIgnore String trace) {}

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

    public static class NamedByConstant {
        static final String AMOUNT = "amount";

        @JsonIgnore
        public long cents;

        @JsonProperty(AMOUNT)
        public void setAmount(long amount) {
            cents = 100 * amount;
        }
    }

    public static class Prefixed {
        private String eMail = "";

        @JsonIgnore
        public long isAmount;

        public String getEMail() {
            return eMail;
        }

        public void setEMail(String eMail) {
            this.eMail = eMail;
        }

        public void setAmount(long amount) {
            isAmount = amount;
        }
    }

    public static class BesideConstantOfSetter {
        static final String AMOUNT = "amount";

        public transient long cents;

        @JsonProperty(AMOUNT)
        public void setAMOUNT(long amount) {
            cents = 100 * amount;
        }
    }

    @Test
    void O34_aFieldThatASetterFillsCountsDespiteSimilarNames() {
        assertAmountCounts(NamedByConstant.class);
        // With Jackson 3, the first hash lacks these fields, and must stay as it is in 0.6.0.
        if (version == 2) {
            assertAmountCounts(Prefixed.class);
            assertAmountCounts(BesideConstantOfSetter.class);
        }
    }

    public static class InCents {
        public transient long cents;

        public void setAmount(long amount) {
            cents = 100 * amount;
        }
    }

    public static class BesideFlag extends InCents {
        public boolean isamount;
    }

    public static class BesideOtherCase extends InCents {
        long aMount;
    }

    public static class BesideOtherSetter extends BesideOtherCase {
        @JsonProperty("mount")
        public void setAMount(long mount) {
            aMount = mount;
        }
    }

    @Test
    void O34_aFieldWhoseNameIsOnlySimilarDoesNotStandForASetter() {
        assertAmountCounts(BesideFlag.class);
        // Jackson 3 joins aMount with the only setter, and Jackson 2 joins the two setters.
        assertAmountCounts(version == 2 ? BesideOtherCase.class : BesideOtherSetter.class);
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

    /** For Jackson 2, this field makes all others count in the first hash. */
    public static class WithMail {
        private String eMail = "";

        public String getEMail() {
            return eMail;
        }

        public void setEMail(String eMail) {
            this.eMail = eMail;
        }
    }

    public static class MailAndRest extends WithMail {
        @JsonIgnore
        private final List<Object> rest = new ArrayList<>();

        @JsonAnySetter
        public void add(String name, Object value) {
            rest.add(value);
        }
    }

    public static class MailAndCreator extends WithMail {
        @JsonIgnore
        public long pin;

        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static MailAndCreator of(Map<String, Long> whole) {
            MailAndCreator created = new MailAndCreator();
            created.pin = whole.getOrDefault("amount", 0L);
            return created;
        }
    }

    public static class MailAndTransient extends WithMail {
        private transient String whole = "";
        private String card = "";

        public String getCard() {
            return card + whole.length();
        }

        public void setCard(String number) {
            whole = number;
            card = "****";
        }
    }

    @Test
    void O34_theFieldsOfABeanCountAsInTheFirstHashIfAValueCanBypassItsSetters() {
        json = Jackson2Json.withDefaults();
        assertAmountCounts(MailAndRest.class);
        assertAmountCounts(MailAndCreator.class);
        assertSentValueCounts(MailAndTransient.class, "{\"card\": \"N\"}");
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

    private void assertAmountCounts(Class<?> type) {
        assertSentValueCounts(type, "{\"amount\": N}");
    }

    private void assertSentValueCounts(Class<?> type, String textWithN) {
        Object small = Objects.requireNonNull(json.read(textWithN.replace("N", "10"), type));
        Object large = Objects.requireNonNull(json.read(textWithN.replace("N", "9999"), type));
        assertThat(isSame(small, large)).as(type.getSimpleName()).isFalse();
    }
}
