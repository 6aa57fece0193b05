package io.claviger.spi;

import io.claviger.ClavigerException;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.engine.Event;
import io.claviger.engine.Rejection;

/**
 * Translates the rejections of Claviger's engine into exceptions and messages.
 *
 * @deprecated The engine is internal. Throw a {@link io.claviger.RejectedException} or a {@link io.claviger.DeadlockException}.
 */
@Deprecated(since = "0.3.0")
public final class Refusals {
    private Refusals() {}

    public static ClavigerException of(AcquireRequest request, Event.Reply refusal) {
        return EngineErrorTranslator.of(request, refusal);
    }

    public static String describe(Rejection reason) {
        return EngineErrorTranslator.describe(reason);
    }
}
