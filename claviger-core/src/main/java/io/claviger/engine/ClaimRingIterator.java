package io.claviger.engine;

import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Iterates over the rings (circular linked lists) that connect claims. */
final class ClaimRingIterator {
    private ClaimRingIterator() {}

    /** Calls an action for each claim of a ring, the oldest first. The ring must not change during the iteration. */
    static void forEach(@Nullable Claim head, Function<Claim, @Nullable Claim> next, Consumer<Claim> action) {
        Claim claim = head;
        while (claim != null) {
            action.accept(claim);
            claim = next.apply(claim);
            if (claim == head) {
                return;
            }
        }
    }
}
