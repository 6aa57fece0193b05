package io.claviger.spring.internal.idempotent;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;

/** The {@link Json} of Spring Boot 3. Used only if Jackson 2 is on the class path. */
final class Jackson2Json implements Json {
    private final ObjectMapper writer;
    private final ObjectMapper reader;

    /** A mapper keeps one serializer for a type, whatever its typing, so the actual classes need copies of both. */
    private final ObjectMapper actualWriter;

    private final ObjectMapper actualReader;

    Jackson2Json(ObjectMapper original) {
        writer = copy(original)
                .deactivateDefaultTyping()
                .disable(SerializationFeature.INDENT_OUTPUT, SerializationFeature.WRAP_ROOT_VALUE);
        reader = copy(writer)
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
        actualWriter = copy(writer);
        actualReader = copy(reader);
    }

    private static ObjectMapper copy(ObjectMapper original) {
        try {
            return original.copy();
        } catch (IllegalStateException subclassWithoutCopy) {
            return new CopiedMapper(original);
        }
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
    public String write(@Nullable Object value, Type declared, Typing typing) {
        return write(typing == Typing.ACTUAL ? actualWriter : writer, value, declared, typing);
    }

    @Override
    public String writeAll(@Nullable Object value, Type declared, Typing typing) {
        return write(typing == Typing.ACTUAL ? actualReader : reader, value, declared, typing);
    }

    private String write(ObjectMapper mapper, @Nullable Object value, Type declared, Typing typing) {
        ObjectWriter ofType = mapper.writer();
        if (hasElements(declared)) {
            JavaType type = mapper.constructType(declared);
            ofType = typing == Typing.ACTUAL ? ofType.forType(type) : mapper.writerFor(type);
        }
        try {
            return ofType.writeValueAsString(value);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed.getMessage(), failed);
        }
    }

    private boolean hasElements(Type declared) {
        JavaType type = writer.constructType(declared);
        return type.isContainerType() || type.isReferenceType();
    }

    @Override
    public Optional<Class<?>> findUncreatable(Type declared) {
        JavaType type = reader.constructType(declared);
        Object deserializer = deserializer(type);
        if (deserializer instanceof AbstractDeserializer
                || (deserializer instanceof BeanDeserializerBase bean
                        && !bean.getValueInstantiator().canInstantiate())) {
            return Optional.of(type.getRawClass());
        }
        return hasElements(type) ? findUncreatable(type.getContentType()) : Optional.empty();
    }

    private Object deserializer(JavaType type) {
        try {
            return context(reader).findRootValueDeserializer(type);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed.getMessage(), failed);
        }
    }

    private static DefaultDeserializationContext context(ObjectMapper mapper) {
        return ((DefaultDeserializationContext) mapper.getDeserializationContext())
                .createDummyInstance(mapper.getDeserializationConfig());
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
        return describe(type).findProperties().stream()
                .filter(BeanPropertyDefinition::couldDeserialize)
                .map(property -> List.of(property.getInternalName(), property.getName()))
                .toList();
    }

    @Override
    public boolean hasOwnReader(Class<?> type) {
        try {
            // Unlike that of a root value, this deserializer is not wrapped if the class has a type ID.
            Object deserializer = context(writer).findNonContextualValueDeserializer(writer.constructType(type));
            return !(deserializer instanceof BeanDeserializer) || writer.findMixInClassFor(type) != null;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed.getMessage(), failed);
        }
    }

    @Override
    public Set<String> ignoredNames(Class<?> type) {
        BeanDescription bean = describe(type);
        // Jackson notes the ignored names while it collects the properties. It still fills a setter or a field that was
        // given such a name.
        return bean.findProperties().stream()
                .filter(BeanPropertyDefinition::hasConstructorParameter)
                .map(BeanPropertyDefinition::getName)
                .filter(bean.getIgnoredPropertyNames()::contains)
                .collect(Collectors.toSet());
    }

    private BeanDescription describe(Class<?> type) {
        return writer.getDeserializationConfig().introspect(writer.constructType(type));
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

    /** Has the settings and the modules of any mapper, through the constructor that Jackson offers to subclasses. */
    private static final class CopiedMapper extends ObjectMapper {
        private static final long serialVersionUID = 1L;

        CopiedMapper(ObjectMapper original) {
            super(original);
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
