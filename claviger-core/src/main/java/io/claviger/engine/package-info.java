/**
 * The deterministic lock machine: a pure step function over named semaphores with first-in-first-out queues. No class
 * in this package reads a clock, starts a thread, does I/O, logs or draws a random number. The same commands therefore
 * cause the same events everywhere. Start with {@link io.claviger.engine.LockMachine}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.engine;

import org.jspecify.annotations.NullMarked;
