package io.claviger.cli.tcpnetlock;

import io.claviger.cli.process.Signals;

/**
 * An event for a running tool. All events arrive in one queue, and one thread handles them. So they have one order, and
 * the threads share no state.
 */
sealed interface TcpnetlockEvent {
    /** This tool got a signal. */
    record SignalReceived(Signals.Kind signal, long arrivedNanos) implements TcpnetlockEvent {
        SignalReceived(Signals.Kind signal) {
            this(signal, System.nanoTime());
        }
    }

    /** A request for the lock has got a response, or has failed. */
    record RequestCompleted(TcpnetlockRequest.LockResult result) implements TcpnetlockEvent {}

    /** The lock was lost: it is no longer held, although this tool did not release it. */
    record LockLost(HeldLockMonitor.LockLoss loss) implements TcpnetlockEvent {}

    /** The command ended. If signal n ended it, the status is 128 + n. */
    record CommandEnded(int status) implements TcpnetlockEvent {}
}
