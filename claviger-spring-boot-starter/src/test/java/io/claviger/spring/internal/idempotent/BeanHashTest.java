package io.claviger.spring.internal.idempotent;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a value which a client sends to a bean belongs to the request, in whichever field it ends. */
@ParameterizedClass
@ValueSource(ints = {2, 3})
class BeanHashTest extends JsonFixture {
    BeanHashTest(int version) {
        super(version);
    }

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

    @Test
    void O34_aBeanHasOnlyTheFirstHash() {
        assertThat(hashes(new Contact("a")).trailer()).isEmpty();
        assertThat(isSame(new Contact("a"), new Contact("b"))).isFalse();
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

    public static class MailAndMask extends WithMail {
        @JsonIgnore
        public String whole = "";

        public String card = "";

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
        assertSentValueCounts(MailAndMask.class, "{\"card\": \"N\"}");
        assertSentValueCounts(MailAndTransient.class, "{\"card\": \"N\"}");
    }
}
