package io.claviger.spring.internal.idempotent;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotationIntrospectorPair;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.jsontype.BasicPolymorphicTypeValidator;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Type;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;

/** The {@link Json} of Spring Boot 3. Used only if Jackson 2 is on the class path. */
final class Jackson2Json implements Json {
    private final ObjectMapper writer;
    private final ObjectMapper reader;

    Jackson2Json(ObjectMapper original) {
        writer = original.copy()
                .deactivateDefaultTyping()
                .disable(SerializationFeature.INDENT_OUTPUT, SerializationFeature.WRAP_ROOT_VALUE);
        reader = writer.copy()
                .setPolymorphicTypeValidator(
                        BasicPolymorphicTypeValidator.builder().build())
                .registerModule(new SimpleModule("claviger").addAbstractTypeMapping(Set.class, LinkedHashSet.class))
                .disable(
                        DeserializationFeature.UNWRAP_ROOT_VALUE,
                        DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
                        DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);
        reader.setAnnotationIntrospector(
                new ReadOnlyAsWritable(reader.getDeserializationConfig().getAnnotationIntrospector()));
        // It would add elements to the result of a computed getter.
        reader.setConfig(reader.getDeserializationConfig().without(MapperFeature.USE_GETTERS_AS_SETTERS));
    }

    static Optional<Json> ofBean(BeanFactory beans) {
        return Optional.ofNullable(beans.getBeanProvider(ObjectMapper.class).getIfUnique())
                .map(Jackson2Json::new);
    }

    static Json withDefaults() {
        return new Jackson2Json(JsonMapper.builder()
                .findAndAddModules()
                .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
                .build());
    }

    @Override
    public String write(@Nullable Object value, Type declared) {
        return write(writer, value, declared);
    }

    @Override
    public String writeAll(@Nullable Object value, Type declared) {
        return write(reader, value, declared);
    }

    private static String write(ObjectMapper mapper, @Nullable Object value, Type declared) {
        JavaType type = mapper.constructType(declared);
        try {
            return (type.isContainerType() || type.isReferenceType() ? mapper.writerFor(type) : mapper.writer())
                    .writeValueAsString(value);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed.getMessage(), failed);
        }
    }

    @Override
    public @Nullable Object read(String json, Type declared) {
        try {
            return reader.readValue(json, reader.constructType(declared));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed.getMessage(), failed);
        }
    }

    @Override
    public List<List<String>> settableNames(Class<?> type) {
        return writer.getDeserializationConfig().introspect(writer.constructType(type)).findProperties().stream()
                .filter(BeanPropertyDefinition::couldDeserialize)
                .map(property -> List.of(property.getInternalName(), property.getName()))
                .toList();
    }

    @Override
    public boolean isBean(Class<?> type) {
        try {
            Object serializer = writer.getSerializerProviderInstance().findValueSerializer(type);
            return serializer instanceof BeanSerializerBase || serializer instanceof UnknownSerializer;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed.getMessage(), failed);
        }
    }

    /** A client must not set a property such as an ID, but a stored result must. No property is left out. */
    private static final class ReadOnlyAsWritable extends AnnotationIntrospectorPair {
        private static final long serialVersionUID = 1L;

        ReadOnlyAsWritable(AnnotationIntrospector original) {
            super(original, nopInstance());
        }

        @Override
        public JsonProperty.Access findPropertyAccess(Annotated member) {
            return JsonProperty.Access.AUTO;
        }

        @Override
        public JsonInclude.Value findPropertyInclusion(Annotated member) {
            return JsonInclude.Value.construct(JsonInclude.Include.ALWAYS, JsonInclude.Include.USE_DEFAULTS);
        }

        @Override
        public JsonIgnoreProperties.Value findPropertyIgnoralByName(MapperConfig<?> config, Annotated member) {
            return JsonIgnoreProperties.Value.empty();
        }
    }
}
