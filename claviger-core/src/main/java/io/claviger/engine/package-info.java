/**
 * The deterministic engine: a pure step function over named semaphores with first-in-first-out queues. No class
 * in this package reads a clock, starts a thread, does I/O, logs or draws a random number. The same commands therefore
 * cause the same events everywhere. Start with {@link io.claviger.engine.LockMachine}.
 *
 * <ul>
 *   <li>Input and output: {@code Command}, {@code Event}, {@code Rejection}, {@code EngineLimits}. {@code CommandApplier} applies one
 *       command.
 *   <li>The state: {@code MachineState}, {@code LockState}, {@code Claim}, {@code SessionState}, {@code RecordStore}.
 *       {@code EngineStateQueries} reads it, and {@code InvariantChecker} checks it.
 *   <li>Expiry: {@code DeadlineHeap}. Retries: {@code RetryReplyWindow}. Deadlocks: {@code DeadlockSearch}.
 *   <li>Bytes: {@code CommandCodec}, {@code EventCodec}, {@code SnapshotWriter}, {@code SnapshotReader}.
 * </ul>
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.engine;

import org.jspecify.annotations.NullMarked;
