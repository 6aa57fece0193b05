package io.claviger.testkit;

import io.claviger.testkit.FaultProxy.Ending;

/** The current faults of a {@link FaultProxy} in one direction. Used by the proxy's single thread only. */
final class ProxyFaultState {
    enum ForwardingMode {
        FREE,
        HELD,
        BLACK_HOLE
    }

    private static final long NO_CUT = Long.MAX_VALUE;

    long delayNanos;
    ForwardingMode mode = ForwardingMode.FREE;
    private long bytesUntilCut = NO_CUT;
    private Ending ending = Ending.FIN;
    private long forwarded;

    void cutAfter(long bytes, Ending how) {
        bytesUntilCut = bytes;
        ending = how;
    }

    void heal() {
        delayNanos = 0;
        mode = ForwardingMode.FREE;
        bytesUntilCut = NO_CUT;
    }

    /** Counts bytes that are about to be sent. Returns how many of them may be sent. */
    int forward(int bytes) {
        int allowed = (int) Math.min(bytes, bytesUntilCut);
        forwarded += allowed;
        if (bytesUntilCut != NO_CUT) {
            bytesUntilCut -= allowed;
        }
        return allowed;
    }

    /** Returns whether the connection must be cut now. If so, the cut is removed, and the next connection is not cut. */
    boolean takeCut() {
        if (bytesUntilCut != 0) {
            return false;
        }
        bytesUntilCut = NO_CUT;
        return true;
    }

    Ending ending() {
        return ending;
    }

    long forwarded() {
        return forwarded;
    }
}
