package io.claviger.server.http.ldlm;

import java.util.Set;

/** A field of LDLM's messages. Clients may use either of its two names. */
enum LdlmJsonField {
    NAME("name", "name", false),
    KEY("key", "key", false),
    SIZE("size", "size", true),
    LOCK_TIMEOUT("lock_timeout_seconds", "lockTimeoutSeconds", true),
    WAIT_TIMEOUT("wait_timeout_seconds", "waitTimeoutSeconds", true);

    static final Set<LdlmJsonField> LOCK_FIELDS = Set.of(NAME, SIZE, LOCK_TIMEOUT);
    static final Set<LdlmJsonField> WAITING_LOCK_FIELDS = Set.of(NAME, SIZE, LOCK_TIMEOUT, WAIT_TIMEOUT);
    static final Set<LdlmJsonField> UNLOCK_FIELDS = Set.of(NAME, KEY);
    static final Set<LdlmJsonField> RENEW_FIELDS = Set.of(NAME, KEY, LOCK_TIMEOUT);

    private final String snake;
    private final String camel;
    private final boolean number;

    LdlmJsonField(String snake, String camel, boolean number) {
        this.snake = snake;
        this.camel = camel;
        this.number = number;
    }

    boolean hasName(String name) {
        return snake.equals(name) || camel.equals(name);
    }

    boolean isNumber() {
        return number;
    }

    @Override
    public String toString() {
        return snake;
    }
}
