package io.claviger.spi;

import io.claviger.LockOptions;
import io.claviger.backend.EncodedHandOff;
import io.claviger.engine.OwnerKey;

/**
 * The text form of a lease that was handed off.
 *
 * @deprecated The text belongs to the backend that wrote it. Pass it to {@link io.claviger.LockClient#adopt} unchanged.
 */
@Deprecated(since = "0.3.0")
public record HandOffText(String name, OwnerKey ticket, LockOptions options) {
    public String encode() {
        return new EncodedHandOff(name, ticket, options).encode();
    }

    public static HandOffText decode(String text) {
        EncodedHandOff decoded = EncodedHandOff.decode(text);
        return new HandOffText(decoded.name(), decoded.ticket(), decoded.options());
    }

    @Override
    public String toString() {
        return new EncodedHandOff(name, ticket, options).toString();
    }
}
