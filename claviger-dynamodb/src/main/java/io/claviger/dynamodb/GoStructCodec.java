package io.claviger.dynamodb;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.ItemJsonCodec;
import io.claviger.dynamodb.sdk.AttributeValueConverter;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * Converts Java records to the structs of Go programs and back, as dynalock's {@code MarshalStruct} and
 * {@code UnmarshalStruct} do. JSON is the form in between.
 *
 * <p>Reading follows the rules of Go: names may differ in upper and lower case, unknown names are ignored, and NULL is
 * read as an empty list.
 */
final class GoStructCodec {
    private static final Gson GSON = new GsonBuilder()
            .registerTypeAdapterFactory(new StrictScalarAdapterFactory())
            .registerTypeAdapterFactory(new OptionalAdapterFactory())
            .create();

    private GoStructCodec() {}

    static AttributeValue marshal(Record in) {
        ItemJsonCodec.ParsedDocument struct;
        try {
            refuseNulls(in, in.getClass(), "$");
            struct = ItemJsonCodec.read(GSON.toJson(in));
        } catch (RuntimeException | ReflectiveOperationException unsupported) {
            throw new IllegalArgumentException(
                    in.getClass().getSimpleName() + " cannot be converted: " + unsupported.getMessage(), unsupported);
        }
        if (struct.exact() && struct.value() instanceof DynamoItem map) {
            return AttributeValue.fromM(AttributeValueConverter.of(map));
        }
        throw new IllegalArgumentException(in.getClass().getSimpleName()
                + " cannot be an item's map: DynamoDB has numbers of at most 38 digits, and at most "
                + ItemJsonCodec.MAX_DEPTH + " levels");
    }

    /** Refuses a null that gson would leave out, and that {@link #unmarshal} would not read as null. */
    private static void refuseNulls(@Nullable Object value, Type type, String path)
            throws ReflectiveOperationException {
        Type raw = type instanceof ParameterizedType generic ? generic.getRawType() : type;
        if (value == null && (type instanceof Class<?> || raw == List.class || raw == Optional.class)) {
            throw new IllegalArgumentException(path + " is null. Use an Optional for a value that may be missing");
        }
        if (value instanceof Record) {
            for (RecordComponent component : value.getClass().getRecordComponents()) {
                Method accessor = component.getAccessor();
                // A public record of a module that does not open its package is readable too.
                var unused = accessor.trySetAccessible();
                refuseNulls(accessor.invoke(value), component.getGenericType(), path + "." + component.getName());
            }
        } else if (type instanceof ParameterizedType generic) {
            Type content = generic.getActualTypeArguments()[0];
            if (value instanceof List<?> items) {
                int index = 0;
                for (Object item : items) {
                    refuseNulls(item, content, path + "[" + index++ + "]");
                }
            } else if (value instanceof Optional<?> optional && optional.isPresent()) {
                refuseNulls(optional.get(), content, path);
            }
        }
    }

    static <T extends Record> T unmarshal(AttributeValue item, Class<T> type) {
        if (!(AttributeValueConverter.value(item) instanceof DynamoItem map)) {
            throw new IllegalArgumentException(
                    "a " + type.getSimpleName() + " is an M, but this is of type " + item.type());
        }
        JsonElement normalized = normalize(JsonParser.parseString(ItemJsonCodec.write(map)), type, "$");
        try {
            // As text, because gson does not check the range of numbers in a tree.
            return GSON.fromJson(normalized.toString(), type);
        } catch (RuntimeException invalid) {
            throw new IllegalArgumentException(
                    "this is no " + type.getSimpleName() + ": " + invalid.getMessage(), invalid);
        }
    }

    /**
     * Renames the members of a JSON object to the names of the record's components. Refuses a missing value, for which
     * gson would set 0 or null.
     */
    private static JsonElement normalize(JsonElement json, Type type, String path) {
        if (type instanceof Class<?> plain) {
            if (json.isJsonNull()) {
                throw new IllegalArgumentException(path + ": missing");
            }
            return plain.isRecord() && json.isJsonObject() ? normalize(json.getAsJsonObject(), plain, path) : json;
        }
        if (!(type instanceof ParameterizedType generic)) {
            return json;
        }
        Type content = generic.getActualTypeArguments()[0];
        if (generic.getRawType() == List.class && (json.isJsonArray() || json.isJsonNull())) {
            JsonArray items = new JsonArray();
            for (JsonElement item : json.isJsonNull() ? items : json.getAsJsonArray()) {
                items.add(normalize(item, content, path + "[" + items.size() + "]"));
            }
            return items;
        }
        return generic.getRawType() == Optional.class && !json.isJsonNull() ? normalize(json, content, path) : json;
    }

    private static JsonObject normalize(JsonObject members, Class<?> record, String path) {
        JsonObject normalized = new JsonObject();
        for (RecordComponent component : record.getRecordComponents()) {
            String name = component.getName();
            normalized.add(name, normalize(find(members, name), component.getGenericType(), path + "." + name));
        }
        return normalized;
    }

    private static JsonElement find(JsonObject members, String name) {
        return Optional.ofNullable(members.get(name))
                .or(() -> members.entrySet().stream()
                        .filter(member -> member.getKey().equalsIgnoreCase(name))
                        .map(Map.Entry::getValue)
                        .findFirst())
                .orElse(JsonNull.INSTANCE);
    }

    /** Converts an empty {@code Optional} to null, which gson leaves out. */
    private static final class OptionalAdapterFactory implements TypeAdapterFactory {
        @Override
        @SuppressWarnings("unchecked")
        public <T> @Nullable TypeAdapter<T> create(Gson gson, TypeToken<T> type) {
            if (!(type.getType() instanceof ParameterizedType generic) || generic.getRawType() != Optional.class) {
                return null;
            }
            return (TypeAdapter<T>) adapter(gson.getAdapter(TypeToken.get(generic.getActualTypeArguments()[0])));
        }

        private static <C> TypeAdapter<Optional<C>> adapter(TypeAdapter<C> content) {
            return new TypeAdapter<>() {
                @Override
                public void write(JsonWriter out, Optional<C> value) throws IOException {
                    if (value.isPresent()) {
                        content.write(out, value.get());
                    } else {
                        out.nullValue();
                    }
                }

                @Override
                public Optional<C> read(JsonReader in) throws IOException {
                    return Optional.ofNullable(content.read(in));
                }
            };
        }
    }
}
