package io.claviger.server.durable;

import io.claviger.server.limits.MemoryPlan;
import java.lang.ref.SoftReference;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;

/**
 * Lets a task that needs much memory give up before the process runs out of heap. Not thread-safe.
 *
 * <p>The reserve is a part of the heap that is only softly reachable. Java frees it before it throws an
 * {@link OutOfMemoryError}. The other threads then continue in that space, until the task notices the loss and drops
 * its own data. Before that, Java may spend many seconds on collections that free almost nothing. So the task also
 * gives up after a few of these.
 */
final class HeapHeadroomGuard {

    /** The reserve is allocated in pieces, so that its own allocation cannot exhaust the heap. */
    private static final int PIECES = 32;

    /** After this many collections in a row that left less than half the size of the reserve free, a full one decides. */
    private static final int MAX_POOR_COLLECTIONS = 3;

    /** Asking for the free memory takes longer than most commands do. This many of the largest records have 6 MB. */
    private static final int CALLS_PER_LOOK = 16;

    private final int pieceBytes = (int) (MemoryPlan.OF_PROCESS.freeBesideCopy() / PIECES);
    private final List<SoftReference<byte[]>> pieces = new ArrayList<>();
    private WeakReference<Object> untilCollection = new WeakReference<>(new Object());
    private int poorCollections;
    private int calls;

    /**
     * Checks that the heap still has room for the reserve, which the first call allocates. The task must call this
     * method whenever it has allocated a little.
     *
     * @throws InsufficientHeapException if the heap was nearly full at some time since the first call
     */
    void check() {
        checkPieces();
        checkCollections();
        while (pieces.size() < PIECES) {
            pieces.add(new SoftReference<>(new byte[pieceBytes]));
            checkPieces();
        }
    }

    /** Like {@link #check}, but a task that leaves half of the heap free does not pay for the reserve. */
    void checkIfHalfFull() {
        if (!pieces.isEmpty() || (++calls % CALLS_PER_LOOK == 0 && freeBytes() < MemoryPlan.OF_PROCESS.heap() / 2)) {
            check();
        }
    }

    /** Frees the reserve. */
    void release() {
        pieces.clear();
    }

    private void checkPieces() {
        for (SoftReference<byte[]> piece : pieces) {
            // Reading a piece also keeps Java from freeing it as unused.
            if (piece.get() == null) {
                throw new InsufficientHeapException();
            }
        }
    }

    private void checkCollections() {
        if (!untilCollection.refersTo(null)) {
            return;
        }
        poorCollections = isNearlyFull() ? poorCollections + 1 : 0;
        if (poorCollections >= MAX_POOR_COLLECTIONS) {
            // Collections of the young generation leave old garbage, such as the whole copy of the previous task (L22).
            System.gc();
            if (isNearlyFull()) {
                throw new InsufficientHeapException();
            }
            poorCollections = 0;
        }
        untilCollection = new WeakReference<>(new Object());
    }

    private boolean isNearlyFull() {
        return freeBytes() < (long) pieceBytes * PIECES / 2;
    }

    private static long freeBytes() {
        Runtime runtime = Runtime.getRuntime();
        return runtime.maxMemory() - runtime.totalMemory() + runtime.freeMemory();
    }
}
