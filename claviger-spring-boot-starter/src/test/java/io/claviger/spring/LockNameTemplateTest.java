package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.LockClient;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import io.claviger.spring.internal.method.LockNameTemplate;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.nio.CharBuffer;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.style.ToStringCreator;
import org.springframework.util.ClassUtils;

/** Equal arguments give equal names, and a name that cannot follow its arguments is refused. */
class LockNameTemplateTest {
    private static final String NO_TEXT = "has no toString method that shows only its content";

    /** Has no toString, like many entities. */
    static class Account {}

    /** Has no toString, but the same hash code in every process. */
    static final class Hashed {
        @Override
        public boolean equals(Object other) {
            return other instanceof Hashed;
        }

        @Override
        public int hashCode() {
            return 7;
        }
    }

    record Box(int size, Object content) {}

    /** Has a toString like those of Lombok and Kotlin. */
    record Own(Object content) {
        @Override
        public String toString() {
            return "Own(content=" + content + ")";
        }
    }

    static final class Built {
        @Override
        public String toString() {
            return new ToStringCreator(this).append("id", 7).toString();
        }
    }

    interface Orders {
        @Locked("order/#number")
        void pay(Object number);
    }

    static class Shop implements Orders {
        @Override
        public void pay(Object id) {}
    }

    private static LockNameTemplate template(String text) {
        return template(text, ClassUtils.getMethod(Shop.class, "pay", Object.class));
    }

    private static LockNameTemplate template(String text, Method method) {
        return new LockNameTemplate(text, "lock", method, new StaticListableBeanFactory(Map.of("tenant", "acme")));
    }

    private static String name(String template, Object id) {
        return template(template).evaluate(new Object[] {id});
    }

    /** Returns the ways to put a value into another one. */
    private static List<UnaryOperator<Object>> containers() {
        return List.of(
                value -> value,
                value -> List.of(value),
                value -> Set.of(value),
                value -> new Object[] {value},
                value -> Map.of("key", value),
                value -> Map.of(value, 1),
                value -> Map.entry("key", value),
                Optional::of,
                value -> new Box(1, value));
    }

    /** Returns the value itself, and the value in every container and every pair of containers. */
    private static List<Object> nested(Object value) {
        return containers().stream()
                .flatMap(outer -> containers().stream().map(inner -> outer.apply(inner.apply(value))))
                .toList();
    }

    private static List<String> names(Object value) {
        return nested(value).stream().map(each -> name("{#id}", each)).toList();
    }

    private static Set<Object> setOf(@Nullable Object... elements) {
        return new LinkedHashSet<>(Arrays.asList(elements));
    }

    private static Map<Object, Object> mapOf(Object... keys) {
        Map<Object, Object> map = new LinkedHashMap<>();
        Arrays.stream(keys).forEach(key -> map.put(key, "x"));
        return map;
    }

    @Test
    void aNameThatFollowsItsValueIsItsToString() {
        List<Object> values = List.of(
                7L,
                'c',
                "",
                "java.lang.Object@1b6d3586",
                CharBuffer.wrap("ann@cafe"),
                new BigDecimal("1.50"),
                new UUID(1, 2),
                LocalDate.of(2026, 1, 2),
                Path.of("b", "a"),
                Optional.empty(),
                Arrays.asList(2, null, 1),
                new TreeSet<>(List.of(-1, 2, 10)),
                new TreeMap<>(Map.of(2, "b", 10, "a")),
                EnumSet.of(DayOfWeek.MONDAY, DayOfWeek.FRIDAY),
                new Own("ann@cafe, long@1, [bob@12, ann.lee@abc.de, ann@facade"),
                new Own(List.of(2, 1)));
        for (Object value : values) {
            nested(value).stream()
                    .filter(each -> !each.toString().contains("[Ljava.lang.Object;"))
                    .forEach(each -> assertThat(name("a/{#id}", each)).isEqualTo("a/" + each));
        }
    }

    @Test
    void equalValuesHaveEqualNamesAtAnyDepth() {
        assertThat(names(new long[] {1, 2}))
                .isEqualTo(names(new Long[] {1L, 2L}))
                .isEqualTo(names(List.of(1, 2)))
                .doesNotContainAnyElementsOf(names(new long[] {2, 1}));
        assertThat(names(setOf(10, 2))).isEqualTo(names(setOf(2, 10))).startsWith("[2, 10]");
        assertThat(names(setOf("a", null, 1))).isEqualTo(names(setOf(1, "a", null)));
        assertThat(names(setOf("a", 1))).isEqualTo(names(setOf(1, "a")));
        assertThat(names(setOf(new Box(2, ""), new Box(1, ""))))
                .isEqualTo(names(setOf(new Box(1, ""), new Box(2, ""))));
        assertThat(names(mapOf(10, 2))).isEqualTo(names(mapOf(2, 10))).startsWith("{2=x, 10=x}");
    }

    @Test
    void anObjectWithoutATextIsRefusedAtAnyDepth() {
        Supplier<String> lambda = () -> "";
        for (Object bad : List.of(new Account(), new Hashed(), new Object(), lambda)) {
            List<Object> values = new ArrayList<>(nested(bad));
            values.addAll(nested(new Own(bad)));
            values.add(new AtomicReference<>(bad));
            values.forEach(
                    value -> assertThatThrownBy(() -> name("{#id}", value)).hasMessageContaining(NO_TEXT));
        }
        for (Object value : List.of(new Built(), new Own(new byte[1]), new Own(new String[1][1]))) {
            assertThatThrownBy(() -> name("{#id}", value)).hasMessageContaining(NO_TEXT);
        }
        Object[] cycle = new Object[1];
        cycle[0] = cycle;
        assertThatThrownBy(() -> name("{#id}", cycle)).hasMessageContaining("contains itself");
    }

    @Test
    void textThatAnExpressionBuildsFollowsTheSameRules() {
        for (String text : List.of("{'a/' + #id}", "{'a' + #id + 'b'}", "{#id.toString()}", "{'a%s'.formatted(#id)}")) {
            for (Object bad : List.of(new Account(), Set.of(new Account()), new Box(1, new Account()))) {
                assertThatThrownBy(() -> name(text, bad), text).hasMessageContaining(NO_TEXT);
            }
        }
        assertThatThrownBy(() -> name("{'a/' + #id}", List.of(new Account()))).hasMessageContaining("$Account");
        assertThat(name("{'a/' + #id}", new long[] {2, 1})).isEqualTo("a/2,1");
        assertThat(name("{'a/' + #id}", setOf(10, 2))).isEqualTo("a/2,10");
        assertThat(name("{'a/' + #id}", Collections.emptySet())).isEqualTo("a/");
        assertThat(name("{'a/' + #id}", mapOf(10, 2))).isEqualTo("a/{2=x, 10=x}");
        assertThat(name("{'a/' + #id}", new Box(1, new int[] {3}))).isEqualTo("a/Box[size=1, content=[3]]");
        assertThat(name("{#id.toLowerCase()}", "Ann@Cafe")).isEqualTo("ann@cafe");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            "#id"                 | "#id is outside of braces"
            'order:' + #id        | "#id is outside of braces"
            order#id.length       | "#id is outside of braces"
            {#id}/#p0             | "#p0 is outside of braces"
            order/#a0             | "#a0 is outside of braces"
            order/#number         | "#number is outside of braces"
            "#root.args[0]"       | "#root is outside of braces"
            @tenant.trim()        | @tenant is outside of braces
            {@tenent.trim()}      | there is no bean @tenent
            {'a' + #p1}           | there is no parameter #p1
            {#root.args[0]}       | there is no parameter #root
            order/{0}             | as in {#p0}
            ""                    | the name of the lock is empty
            """)
    void aNameThatIgnoresItsArgumentsIsRefusedAtTheStart(String text, String message) {
        assertThatThrownBy(() -> template(text)).hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            room#1                 | room#1
            "#identity/{#a0}"      | "#identity/7"
            "#{#id}"               | "#7"
            {'#id'}                | "#id"
            ann@tenant.org         | ann@tenant.org
            {@tenant.trim()}/{#p0} | acme/7
            """)
    void otherTextStaysAsItIs(String text, String name) {
        assertThat(name(text, 7)).isEqualTo(name);
    }

    @Test
    void withoutNamesOfParametersEveryVariableOutsideOfBracesIsRefused() {
        // The JDK is compiled without -parameters.
        Method method = ClassUtils.getMethod(Objects.class, "isNull", Object.class);
        assertThatThrownBy(() -> template("order/#id", method)).hasMessageContaining("#id is outside of braces");
        assertThat(template("room#general/{#p0}", method).evaluate(new Object[] {7}))
                .isEqualTo("room#general/7");
    }

    static class Application {
        @Locked(value = "{@environment.getProperty('region')}/{#ids}", lease = "${lease:}", maxWait = "${wait:}")
        public String run(Long... ids) {
            return CurrentLeases.get().get(0).name();
        }
    }

    @Test
    void aMethodAndTheRegistryShareTheirNames() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
                .withPropertyValues("claviger.url=local:names", "region=eu")
                .withBean(Application.class)
                .run(context -> {
                    assertThat(context.getBean(Application.class).run(7L, 8L)).isEqualTo("eu/[7, 8]");
                    ClavigerLockRegistry registry = context.getBean(ClavigerLockRegistry.class);
                    Lock lock = registry.obtain(new long[] {7, 8});
                    lock.lock();
                    try {
                        registry.renewLock(setOf(8, 7));
                        assertThat(context.getBean(LockClient.class).holders("[7, 8]"))
                                .hasSize(1);
                    } finally {
                        lock.unlock();
                    }
                    assertThatThrownBy(() -> registry.obtain(List.of(new Account())))
                            .isInstanceOf(IllegalArgumentException.class)
                            .hasMessageContaining("LockNameTemplateTest$Account " + NO_TEXT);
                });
    }
}
