package io.claviger.spring.internal.idempotent;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Objects;

/** Gives a test one version of Jackson, and compares requests as a receipt does. */
abstract class JsonFixture {
    static final IdempotencyKey KEY = new IdempotencyKey("{}", "k", "k");

    final int version;
    Json json;

    JsonFixture(int version) {
        this.version = version;
        this.json = version == 2 ? Jackson2Json.withDefaults() : Jackson3Json.withDefaults();
    }

    RequestHash hashes(Object request) {
        return RequestHasher.hash(KEY, request, json, new HashMap<>());
    }

    boolean isSame(Object first, Object retry) {
        RequestHash written = hashes(first);
        return hashes(retry).isOfSameRequest(RequestHash.stored(written.first(), "{}" + written.trailer()));
    }

    void assertAmountCounts(Class<?> type) {
        assertSentValueCounts(type, "{\"amount\": N}");
    }

    void assertSentValueCounts(Class<?> type, String textWithN) {
        Object small = Objects.requireNonNull(json.read(textWithN.replace("N", "10"), type));
        Object large = Objects.requireNonNull(json.read(textWithN.replace("N", "9999"), type));
        assertThat(isSame(small, large)).as(type.getSimpleName()).isFalse();
    }
}
