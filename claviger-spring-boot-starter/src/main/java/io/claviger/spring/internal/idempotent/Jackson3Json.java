package io.claviger.spring.internal.idempotent;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Type;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.AbstractDeserializer;
import tools.jackson.databind.deser.bean.BeanDeserializer;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotationIntrospectorPair;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.ClassIntrospector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.BasicPolymorphicTypeValidator;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.bean.BeanSerializerBase;
import tools.jackson.databind.ser.impl.UnknownSerializer;

/** The {@link Json} of Spring Boot 4. Used only if Jackson 3 is on the class path. */
final class Jackson3Json implements Json {
    private final JsonMapper writer;
    private final JsonMapper reader;

    /** A mapper keeps one serializer for a type, whatever its typing, so the actual classes need copies of both. */
    private final JsonMapper actualWriter;

    private final JsonMapper actualReader;

    Jackson3Json(JsonMapper original) {
        writer = original.rebuild()
                .deactivateDefaultTyping()
                .disable(SerializationFeature.INDENT_OUTPUT, SerializationFeature.WRAP_ROOT_VALUE)
                .build();
        JsonMapper.Builder reading = writer.rebuild();
        reader = reading.annotationIntrospector(new ReadOnlyAsWritable(reading.annotationIntrospector()))
                .polymorphicTypeValidator(
                        BasicPolymorphicTypeValidator.builder().build())
                .addModule(new SimpleModule("claviger").addAbstractTypeMapping(Set.class, LinkedHashSet.class))
                .disable(
                        DeserializationFeature.UNWRAP_ROOT_VALUE,
                        DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
                        DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                .enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
                .disable(MapperFeature.USE_GETTERS_AS_SETTERS)
                .build();
        actualWriter = writer.rebuild().build();
        actualReader = reader.rebuild().build();
    }

    static Optional<Json> ofBean(BeanFactory beans) {
        return Optional.ofNullable(beans.getBeanProvider(JsonMapper.class).getIfUnique())
                .map(Jackson3Json::new);
    }

    static Json withDefaults() {
        return new Jackson3Json(JsonMapper.builder().findAndAddModules().build());
    }

    @Override
    public String write(@Nullable Object value, Type declared, Typing typing) {
        return write(typing == Typing.ACTUAL ? actualWriter : writer, value, declared, typing);
    }

    @Override
    public String writeAll(@Nullable Object value, Type declared, Typing typing) {
        return write(typing == Typing.ACTUAL ? actualReader : reader, value, declared, typing);
    }

    private String write(JsonMapper mapper, @Nullable Object value, Type declared, Typing typing) {
        ObjectWriter ofType = mapper.writer();
        if (hasElements(declared)) {
            JavaType type = mapper.constructType(declared);
            ofType = typing == Typing.ACTUAL ? ofType.forType(type) : mapper.writerFor(type);
        }
        return ofType.writeValueAsString(value);
    }

    private boolean hasElements(Type declared) {
        JavaType type = writer.constructType(declared);
        return type.isContainerType() || type.isReferenceType();
    }

    @Override
    public Optional<Class<?>> findUncreatable(Type declared) {
        JavaType type = reader.constructType(declared);
        Object deserializer = ask(reader, context -> context.findRootValueDeserializer(type));
        if (deserializer instanceof AbstractDeserializer
                || (deserializer instanceof BeanDeserializerBase bean
                        && !bean.getValueInstantiator().canInstantiate())) {
            return Optional.of(type.getRawClass());
        }
        return hasElements(type) ? findUncreatable(type.getContentType()) : Optional.empty();
    }

    /** Jackson 3 offers the context of a mapper only through a parser. Returns null if the application's factory drops it. */
    private static @Nullable Object ask(JsonMapper mapper, Function<DeserializationContext, Object> question) {
        try (JsonParser empty = mapper.createParser("")) {
            return empty.objectReadContext() instanceof DeserializationContext context ? question.apply(context) : null;
        }
    }

    @Override
    public @Nullable Object read(String json, Type declared) {
        return reader.readValue(json, reader.constructType(declared));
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
        // Unlike that of a root value, this deserializer is not wrapped if the class has a type ID.
        Object deserializer =
                ask(writer, context -> context.findNonContextualValueDeserializer(writer.constructType(type)));
        return !(deserializer instanceof BeanDeserializer)
                || writer.deserializationConfig().findMixInClassFor(type) != null;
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
        JavaType bean = writer.constructType(type);
        ClassIntrospector classes = writer.deserializationConfig().classIntrospectorInstance();
        return classes.introspectForDeserialization(bean, classes.introspectClassAnnotations(bean));
    }

    @Override
    public boolean isBean(Class<?> type) {
        // A generator is the public way to this context, but an application's JsonFactory need not pass it on.
        Object serializer = writer._serializationContext().findValueSerializer(type);
        return serializer instanceof BeanSerializerBase || serializer instanceof UnknownSerializer;
    }

    /** As in {@link Jackson2Json}. */
    private static final class ReadOnlyAsWritable extends AnnotationIntrospectorPair {
        private static final long serialVersionUID = 1L;

        ReadOnlyAsWritable(AnnotationIntrospector original) {
            super(original, nopInstance());
        }

        @Override
        public JsonProperty.Access findPropertyAccess(MapperConfig<?> config, Annotated member) {
            return JsonProperty.Access.AUTO;
        }

        @Override
        public JsonInclude.Value findPropertyInclusion(MapperConfig<?> config, Annotated member) {
            return JsonInclude.Value.construct(JsonInclude.Include.ALWAYS, JsonInclude.Include.USE_DEFAULTS);
        }

        @Override
        public JsonIgnoreProperties.Value findPropertyIgnoralByName(MapperConfig<?> config, Annotated member) {
            return JsonIgnoreProperties.Value.empty();
        }
    }
}
