package io.claviger.engine;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Selects the keys of a listing. If it knows where they can lie, the listing skips the others without reading them. */
@FunctionalInterface
public interface KeyFilter<K> extends Predicate<K> {
    /** Returns the filter that accepts every key. */
    static <K> KeyFilter<K> all() {
        return key -> true;
    }

    /** Returns the first key from this one on that may be accepted; null if none can be. */
    default @Nullable K ceiling(K key) {
        return key;
    }

    /** Returns a filter of the keys that also pass a test. It skips the same ranges as this one. */
    default KeyFilter<K> where(Predicate<K> condition) {
        KeyFilter<K> wider = this;
        return new KeyFilter<>() {
            @Override
            public boolean test(K key) {
                return wider.test(key) && condition.test(key);
            }

            @Override
            public @Nullable K ceiling(K key) {
                return wider.ceiling(key);
            }
        };
    }
}
