package io.claviger.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromBool;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromL;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromM;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromN;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.DayOfWeek;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** Tests that no conversion of a struct changes a value. */
class GoStructCodecTest {
    record OfEnum(DayOfWeek value) {}

    record OfBoolean(boolean value) {}

    record OfByte(byte value) {}

    record OfShort(Short value) {}

    record OfInt(int value) {}

    record OfLong(long value) {}

    record OfFloat(float value) {}

    record OfDouble(Double value) {}

    record OfBigInteger(BigInteger value) {}

    record OfString(@Nullable String value) {}

    record OfList(@Nullable List<DayOfWeek> value) {}

    @SuppressWarnings("NullableOptional") // A test passes null.
    record OfOptional(@Nullable Optional<DayOfWeek> value) {}

    record OfMap(@Nullable Map<DayOfWeek, Boolean> value) {}

    record Nested(Optional<List<OfString>> value) {}

    private static AttributeValue struct(AttributeValue value) {
        return fromM(Map.of("Value", value));
    }

    private static Stream<Arguments> unfit() {
        return Stream.of(
                arguments(OfEnum.class, fromS("PAYDAY")),
                arguments(OfEnum.class, fromN("0")),
                arguments(OfList.class, fromL(List.of(fromS("PAYDAY")))),
                arguments(OfOptional.class, fromS("PAYDAY")),
                arguments(OfMap.class, fromM(Map.of("PAYDAY", fromBool(true)))),
                arguments(OfMap.class, fromM(Map.of("MONDAY", fromS("yes")))),
                arguments(OfBoolean.class, fromS("yes")),
                arguments(OfBoolean.class, fromN("1")),
                arguments(OfByte.class, fromN("200")),
                arguments(OfShort.class, fromN("40000")),
                arguments(OfInt.class, fromN("1.00000000000000000001")),
                arguments(OfInt.class, fromS("seven")),
                arguments(OfLong.class, fromN("9223372036854775808")),
                arguments(OfFloat.class, fromN("1e39")),
                arguments(OfDouble.class, fromS("NaN")),
                arguments(OfBigInteger.class, fromN("1.5")),
                arguments(OfBigInteger.class, fromS("1e999999999")),
                arguments(OfString.class, fromL(List.of())));
    }

    @ParameterizedTest
    @MethodSource("unfit")
    void aValueThatDoesNotFitIsRefused(Class<? extends Record> type, AttributeValue value) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Dynalock.unmarshalStruct(struct(value), type))
                .withMessageContaining("$.value");
    }

    private static Stream<Arguments> fit() {
        return Stream.of(
                arguments(new OfBoolean(true), fromS("TRUE")),
                arguments(new OfBoolean(false), fromS("false")),
                arguments(new OfInt(7), fromS("7")),
                arguments(new OfInt(7), fromN("7.0")),
                arguments(new OfLong(9_007_199_254_740_993L), fromN("9007199254740993.0")),
                arguments(new OfBigInteger(BigInteger.TEN.pow(100)), fromN("1e100")),
                arguments(new OfString("7"), fromN("7")));
    }

    @ParameterizedTest
    @MethodSource("fit")
    void anotherFormOfTheSameValueIsRead(Record expected, AttributeValue value) {
        assertThat(Dynalock.unmarshalStruct(struct(value), expected.getClass())).isEqualTo(expected);
    }

    private static Stream<Arguments> nulls() {
        return Stream.of(
                arguments(new OfString(null), "$.value"),
                arguments(new OfList(null), "$.value"),
                arguments(new OfOptional(null), "$.value"),
                arguments(new OfList(Arrays.asList(DayOfWeek.MONDAY, null)), "$.value[1]"),
                arguments(new Nested(Optional.of(List.of(new OfString(null)))), "$.value[0].value"));
    }

    @ParameterizedTest
    @MethodSource("nulls")
    void nullIsNotWritten(Record in, String place) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Dynalock.marshalStruct(in))
                .withMessageContaining(place + " is null");
    }

    @Test
    void writtenValuesAreReadUnchanged() {
        record Others(BigDecimal price, Set<Long> ids, Map<Integer, String> names, List<Optional<Byte>> gaps) {}

        for (Record in : List.<Record>of(
                new OfEnum(DayOfWeek.MONDAY),
                new OfFloat(0.1f),
                new OfDouble(-1e-100),
                new OfLong(Long.MIN_VALUE),
                new OfOptional(Optional.empty()),
                new OfMap(Map.of(DayOfWeek.MONDAY, true)),
                new OfMap(null),
                new Others(new BigDecimal("1.25"), Set.of(1L), Map.of(2, "b"), List.of(Optional.empty())))) {
            assertThat(Dynalock.unmarshalStruct(Dynalock.marshalStruct(in), in.getClass()))
                    .isEqualTo(in);
        }
    }
}
