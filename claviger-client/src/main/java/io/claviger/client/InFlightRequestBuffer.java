package io.claviger.client;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A ring buffer of the commands that were sent and have no response yet, by their numbers. Guarded by its owner's lock.
 */
final class InFlightRequestBuffer {
    /** Half the number of responses that the server keeps. The other half is room for commands on their way. */
    static final int MAX = 8_192;

    private static final int INITIAL_SLOTS = 16;

    private @Nullable PendingRequest[] ring = new PendingRequest[INITIAL_SLOTS];

    /** All commands up to this number have completed. */
    private long floor;

    private long highest;

    long floor() {
        return floor;
    }

    /** Returns the number of the next command. */
    long nextNumber() {
        return highest + 1;
    }

    /** Returns how many commands were sent since the oldest pending one, including it. */
    int span() {
        return (int) (highest - floor);
    }

    boolean isFull() {
        return span() >= MAX;
    }

    /** Adds a command and gives it its number. */
    void add(PendingRequest request) {
        long sequence = ++highest;
        while (sequence - floor > ring.length) {
            grow();
        }
        request.sequence = sequence;
        ring[slot(sequence)] = request;
    }

    boolean contains(PendingRequest request) {
        return ring[slot(request.sequence)] == request;
    }

    /** Removes the command with this number. Returns null if it has already completed. */
    @Nullable
    PendingRequest remove(long sequence) {
        if (sequence <= floor || sequence > highest) {
            return null;
        }
        PendingRequest request = ring[slot(sequence)];
        ring[slot(sequence)] = null;
        while (floor < highest && ring[slot(floor + 1)] == null) {
            floor++;
        }
        return request;
    }

    /** Returns all commands in the order of their numbers. */
    List<PendingRequest> all() {
        List<PendingRequest> all = new ArrayList<>();
        for (long sequence = floor + 1; sequence <= highest; sequence++) {
            PendingRequest request = ring[slot(sequence)];
            if (request != null) {
                all.add(request);
            }
        }
        return all;
    }

    /** Removes all commands. The numbers of a new session start at 1 again. */
    void clear() {
        ring = new PendingRequest[INITIAL_SLOTS];
        floor = 0;
        highest = 0;
    }

    private void grow() {
        @Nullable PendingRequest[] old = ring;
        ring = new PendingRequest[old.length * 2];
        for (int offset = 1; offset <= old.length; offset++) {
            long sequence = floor + offset;
            ring[slot(sequence)] = old[(int) (sequence & (old.length - 1))];
        }
    }

    private int slot(long sequence) {
        return (int) (sequence & (ring.length - 1));
    }
}
