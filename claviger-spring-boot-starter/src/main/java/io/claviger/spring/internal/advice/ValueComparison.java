package io.claviger.spring.internal.advice;

import static org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer.UNFETCHED_PROPERTY;

import java.sql.Blob;
import java.sql.Clob;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.time.temporal.Temporal;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.type.BasicType;
import org.hibernate.type.ComponentType;
import org.hibernate.type.EntityType;
import org.hibernate.type.SqlTypes;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.json.JsonParseException;
import org.springframework.boot.json.JsonParser;
import org.springframework.boot.json.JsonParserFactory;

/** Compares two values of a property. Hibernate itself takes one for changed if it is not fetched, or has no {@code equals}. */
record ValueComparison(SessionImplementor session) {
    private static final Pattern SEPARATORS = Pattern.compile("[\\s,;|(){}\\[\\]]+");
    private static final JsonParser JSON = JsonParserFactory.getJsonParser();

    /** From the smallest to the greatest. */
    enum Difference {
        NONE,
        /** The texts of the values have the same parts in another order. */
        ORDER,
        CONTENT
    }

    Difference between(Type type, @Nullable Object one, @Nullable Object other) {
        if (UNFETCHED_PROPERTY.equals(one) || UNFETCHED_PROPERTY.equals(other)) {
            return Difference.NONE;
        } else if (type instanceof ComponentType embedded && one != null && other != null) {
            Object[] before = embedded.getPropertyValues(one);
            Object[] after = embedded.getPropertyValues(other);
            return IntStream.range(0, Math.min(before.length, embedded.getSubtypes().length))
                    .mapToObj(i -> between(embedded.getSubtypes()[i], before[i], after[i]))
                    .max(Comparator.naturalOrder())
                    .orElse(Difference.NONE);
        } else if (type instanceof BasicType<?> basic && one != null && other != null) {
            return inColumn(basic, one, other);
        }
        boolean hasColumn = type instanceof EntityType || type instanceof BasicType || type instanceof ComponentType;
        return hasColumn && type.isDirty(one, other, session) ? Difference.CONTENT : Difference.NONE;
    }

    private Difference inColumn(BasicType<?> type, Object one, Object other) {
        if (one instanceof Blob || one instanceof Clob || isSame(type, one, other)) {
            return Difference.NONE;
        }
        Object before = parseIfJson(textOf(type, one));
        Object after = parseIfJson(textOf(type, other));
        if (before.equals(after)) {
            return Difference.NONE;
        }
        return partsOf(before).equals(partsOf(after)) ? Difference.ORDER : Difference.CONTENT;
    }

    /** A cache may keep a time that the database has rounded. */
    @SuppressWarnings("JavaUtilDate") // The application has chosen the type.
    private static boolean isSame(BasicType<?> type, Object one, Object other) {
        if (one instanceof Date before && other instanceof Date after) {
            return Math.abs(before.getTime() - after.getTime()) < 1000;
        } else if (one instanceof Temporal before
                && before.isSupported(ChronoUnit.SECONDS)
                && other instanceof Temporal after) {
            return Duration.between(before, after).abs().toSeconds() == 0;
        }
        return type.isEqual(one, other)
                || Objects.deepEquals(type.convertToRelationalValue(one), type.convertToRelationalValue(other));
    }

    /** Returns the text of the column, or else the one by which Hibernate shows the value. */
    @SuppressWarnings("unchecked") // It is a value of that type.
    private <T> String textOf(BasicType<T> type, Object value) {
        if (type.convertToRelationalValue(value) instanceof String text) {
            return text;
        } else if (type.getJdbcType().getDefaultSqlTypeCode() == SqlTypes.JSON && type.getValueConverter() == null) {
            return session.getFactory()
                    .getSessionFactoryOptions()
                    .getJsonFormatMapper()
                    .toString((T) value, type.getJavaTypeDescriptor(), session);
        }
        return type.getJavaTypeDescriptor().toString((T) value);
    }

    /** A database may sort the keys of a JSON document, and change its spaces. */
    private static Object parseIfJson(String text) {
        try {
            return text.matches("(?s)\\s*[\\[{].*") ? JSON.parseList("[" + text + "]") : text;
        } catch (JsonParseException otherText) {
            return text;
        }
    }

    /** Returns parts such as {@code free=3}, without their order. */
    private static List<String> partsOf(Object content) {
        return SEPARATORS.splitAsStream(content.toString()).sorted().toList();
    }
}
