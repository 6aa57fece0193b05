package io.claviger.client;

/**
 * Checks that a calling thread has enough stack for the client's work. Callers do this work themselves, so a stack overflow could leave the
 * shared connection in a broken state. With this check, the stack overflows before anything has changed.
 */
final class StackOverflowGuard {
    /** More stack frames than the deepest call chain of the client. */
    private static final int FRAMES = 200;

    private StackOverflowGuard() {}

    /** Returns if this thread's stack has room for a request. Otherwise throws a {@link StackOverflowError}. */
    static void check() {
        var unused = use(FRAMES, 1, 2, 3, 4);
    }

    /** Uses stack by recursion. The sums keep the compiler from turning it into a loop. */
    private static long use(int frames, long a, long b, long c, long d) {
        return frames == 0 ? a + b + c + d : use(frames - 1, b, c, d, a + frames) + a;
    }
}
