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
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.jsontype.impl.LaissezFaireSubTypeValidator;
import java.io.ByteArrayInputStream;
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
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.BasicPolymorphicTypeValidator;

/** Tests results and the hashes of requests with both versions of Jackson. */
@ParameterizedClass
@ValueSource(ints = {2, 3})
class JsonTest extends JsonFixture {
    JsonTest(int version) {
        super(version);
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
        ResultCodec codec = new ResultCodec(json, declared);
        String stored = codec.write(result);
        Object again = codec.read(stored);
        assertThat(json.write(again, declared)).isEqualTo(stored).doesNotContain("s3cret");
        return again;
    }

    private String hash(Object request) {
        return hashOf(request).text();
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
        ResultCodec codec = new ResultCodec(json, Pet.class);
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
        hiddenFields = new HiddenFields(List.of(), List.of("id", "trace"));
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
        hiddenFields = new HiddenFields(List.of("password", "value"), List.of("session", "trace"));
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
}
