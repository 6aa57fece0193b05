package io.claviger.dynamodb;

import com.google.gson.Gson;
import com.google.gson.JsonSyntaxException;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes gson refuse an enum, a boolean or a number that it would read as another value: an unknown constant as null,
 * {@code "yes"} as false, 200 as the byte -56, or 1e39 as an infinite float.
 */
final class StrictScalarAdapterFactory implements TypeAdapterFactory {
    /** The greatest exponent of a {@code BigInteger}, as in gson. A short text can stand for gigabytes of digits. */
    private static final int MAX_EXPONENT = 10_000;

    private static final Map<Class<?>, Function<BigDecimal, Object>> WHOLE_NUMBERS = Map.of(
            Byte.class, BigDecimal::byteValueExact,
            Short.class, BigDecimal::shortValueExact,
            Integer.class, BigDecimal::intValueExact,
            Long.class, BigDecimal::longValueExact,
            BigInteger.class, StrictScalarAdapterFactory::bigInteger);

    /** Reads a value that is not JSON's null. Returns null if the value does not fit. */
    private interface ScalarReader {
        @Nullable
        Object read(JsonReader in) throws IOException;
    }

    @Override
    public <T> @Nullable TypeAdapter<T> create(Gson gson, TypeToken<T> token) {
        Class<?> type = MethodType.methodType(token.getRawType()).wrap().returnType();
        TypeAdapter<T> delegate = gson.getDelegateAdapter(this, token);
        Function<BigDecimal, Object> narrow = WHOLE_NUMBERS.get(type);
        String inRange = "number in the range of " + token.getRawType().getSimpleName();
        if (narrow != null) {
            return strict(delegate, "a whole " + inRange, in -> parseWholeNumber(in.nextString(), narrow));
        }
        if (type == Float.class || type == Double.class) {
            return strict(delegate, "a " + inRange, in -> finite((Number) delegate.read(in)));
        }
        if (type == Boolean.class) {
            return strict(delegate, "true or false", StrictScalarAdapterFactory::readBoolean);
        }
        return type.isEnum()
                ? strict(delegate, "one of " + Arrays.toString(type.getEnumConstants()), delegate::read)
                : delegate;
    }

    private static <T> TypeAdapter<T> strict(TypeAdapter<T> delegate, String expected, ScalarReader reader) {
        return new TypeAdapter<>() {
            @Override
            public void write(JsonWriter out, T value) throws IOException {
                delegate.write(out, value);
            }

            @Override
            @SuppressWarnings("unchecked")
            public T read(JsonReader in) throws IOException {
                if (in.peek() == JsonToken.NULL) {
                    return delegate.read(in);
                }
                String path = in.getPath();
                Object value = reader.read(in);
                if (value == null) {
                    throw new JsonSyntaxException(path + ": " + expected + " is expected");
                }
                return (T) value;
            }
        };
    }

    private static @Nullable Object parseWholeNumber(String text, Function<BigDecimal, Object> narrow) {
        try {
            return narrow.apply(new BigDecimal(text));
        } catch (ArithmeticException | NumberFormatException invalid) {
            return null;
        }
    }

    private static BigInteger bigInteger(BigDecimal number) {
        if (Math.abs((long) number.scale()) > MAX_EXPONENT) {
            throw new ArithmeticException("too many digits");
        }
        return number.toBigIntegerExact();
    }

    private static @Nullable Number finite(Number number) {
        return Double.isFinite(number.doubleValue()) ? number : null;
    }

    private static @Nullable Boolean readBoolean(JsonReader in) throws IOException {
        if (in.peek() != JsonToken.STRING) {
            return in.nextBoolean();
        }
        return switch (in.nextString().toLowerCase(Locale.ROOT)) {
            case "true" -> true;
            case "false" -> false;
            default -> null;
        };
    }
}
