package io.claviger.spring.internal.method;

import java.util.Collection;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.core.convert.support.DefaultConversionService;
import org.springframework.expression.TypeConverter;
import org.springframework.expression.spel.support.StandardTypeConverter;

/** Makes {@code 'order/' + #ids} follow the rules of {@link LockNameFormatter}, in the formats of SpEL. */
final class NameConverter implements TypeConverter {
    /** SpEL does not tell a converter which operand it converts. */
    private static final String OPERAND = "#value";

    private final TypeConverter standard;

    NameConverter() {
        DefaultConversionService service = new DefaultConversionService();
        service.addConverter(
                Set.class,
                String.class,
                set -> String.valueOf(service.convert(LockNameFormatter.sorted(set), String.class)));
        service.addConverter(Map.class, String.class, map -> LockNameFormatter.of(map, OPERAND));
        service.addConverter(Record.class, String.class, record -> LockNameFormatter.of(record, OPERAND));
        standard = new StandardTypeConverter(service);
    }

    /** Accepts every conversion to a text, because the plus sign would otherwise call {@code toString} unchecked. */
    @Override
    public boolean canConvert(@Nullable TypeDescriptor source, TypeDescriptor target) {
        return target.getType() == String.class || standard.canConvert(source, target);
    }

    @Override
    public @Nullable Object convertValue(
            @Nullable Object value, @Nullable TypeDescriptor source, TypeDescriptor target) {
        if (value != null && target.getType() == String.class) {
            // SpEL joins the elements of a collection in its own way, so a refusal must not propose toString().
            LockNameFormatter.of(value instanceof Collection<?> elements ? elements.toArray() : value, OPERAND);
            if (!standard.canConvert(source, target)) {
                return value.toString();
            }
        }
        return standard.convertValue(value, source, target);
    }
}
