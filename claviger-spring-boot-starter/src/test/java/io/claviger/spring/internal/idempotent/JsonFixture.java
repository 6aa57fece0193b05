package io.claviger.spring.internal.idempotent;

import java.util.HashMap;
import java.util.List;

/** Gives a test one version of Jackson, and compares requests as a receipt does. */
abstract class JsonFixture {
    static final IdempotencyKey KEY = new IdempotencyKey("{}", "k", "k");

    final int version;
    Json json;
    HiddenFields hiddenFields = new HiddenFields(List.of(), List.of());

    JsonFixture(int version) {
        this.version = version;
        this.json = version == 2 ? Jackson2Json.withDefaults() : Jackson3Json.withDefaults();
    }

    RequestHash hashOf(Object request) {
        return new RequestHash(
                choice -> new RequestHasher(json, new HashMap<>(), choice).hash(KEY, request), hiddenFields);
    }

    boolean isSame(Object first, Object retry) {
        RequestHash written = hashOf(first);
        return hashOf(retry).matches(written.text(), "{}" + written.trailer());
    }
}
