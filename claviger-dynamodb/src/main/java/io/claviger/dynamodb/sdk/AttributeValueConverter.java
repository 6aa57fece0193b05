package io.claviger.dynamodb.sdk;

import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.engine.Bytes;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** Converts the SDK's attribute values to the values of a {@link DynamoItem}, and back. */
public final class AttributeValueConverter {
    private AttributeValueConverter() {}

    public static AttributeValue of(Object value) {
        if (value instanceof String text) {
            return AttributeValue.fromS(text);
        } else if (value instanceof BigDecimal number) {
            return AttributeValue.fromN(number.toPlainString());
        } else if (value instanceof DynamoItem map) {
            return AttributeValue.fromM(of(map));
        } else if (value instanceof Bytes bytes) {
            return AttributeValue.fromB(SdkBytes.fromByteArray(bytes.toArray()));
        } else if (value instanceof Boolean flag) {
            return AttributeValue.fromBool(flag);
        } else if (value instanceof List<?> list) {
            return AttributeValue.fromL(
                    list.stream().map(AttributeValueConverter::of).toList());
        } else if (value == DynamoItem.NULL) {
            return AttributeValue.fromNul(true);
        }
        throw new IllegalArgumentException("no value of an item: " + value.getClass());
    }

    public static Map<String, AttributeValue> of(DynamoItem item) {
        Map<String, AttributeValue> attributes = new HashMap<>();
        item.attributes().forEach((name, value) -> attributes.put(name, of(value)));
        return attributes;
    }

    static DynamoItem item(Map<String, AttributeValue> attributes) {
        Map<String, Object> item = new HashMap<>();
        attributes.forEach((name, value) -> item.put(name, value(value)));
        return new DynamoItem(item);
    }

    private static Bytes bytes(SdkBytes bytes) {
        return Bytes.copyOf(bytes.asByteArrayUnsafe());
    }

    public static Object value(AttributeValue value) {
        return switch (value.type()) {
            case S -> value.s();
            case N -> new BigDecimal(value.n());
            case M -> item(value.m());
            case B -> bytes(value.b());
            case BOOL -> value.bool();
            case NUL -> DynamoItem.NULL;
            case L -> value.l().stream().map(AttributeValueConverter::value).toList();
            case SS -> List.copyOf(value.ss());
            case NS -> value.ns().stream().map(BigDecimal::new).toList();
            case BS -> value.bs().stream().map(AttributeValueConverter::bytes).toList();
            default -> DynamoItem.OTHER;
        };
    }
}
