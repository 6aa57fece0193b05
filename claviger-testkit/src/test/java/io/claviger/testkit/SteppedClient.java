package io.claviger.testkit;

import io.claviger.LockClient;
import io.claviger.local.LocalBackend;
import io.claviger.local.LocalLockSpace;
import java.util.ArrayDeque;
import java.util.Queue;

/** A client whose asynchronous work advances one step at a time, so that a test can kill it between any two. */
final class SteppedClient {
    private final Queue<Runnable> steps = new ArrayDeque<>();
    final LockClient client;
    private boolean dead;

    SteppedClient(LocalLockSpace space) {
        client = LockClient.over(new LocalBackend(space, this::later, () -> {}));
    }

    void later(Runnable step) {
        steps.add(step);
    }

    /** Runs the next step, and returns whether there was one. */
    boolean step() {
        if (dead || steps.isEmpty()) {
            return false;
        }
        steps.remove().run();
        return true;
    }

    /** Stops the process. Its session stays. */
    void kill() {
        dead = true;
    }

    boolean isDead() {
        return dead;
    }

    void endSessionIfDead() {
        if (dead) {
            client.close();
        }
    }
}
