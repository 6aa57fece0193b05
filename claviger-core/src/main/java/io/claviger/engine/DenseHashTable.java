package io.claviger.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A hash table for elements that contain their own keys. It takes 10 to 20 bytes for each element, while
 * {@link java.util.HashMap} needs a node of 32 bytes besides its slots. It shrinks when elements are removed (L8).
 *
 * <p>A large table is slow where it jumps through the heap. So the elements stand in one array without gaps, a new one at
 * its end: the garbage collector reads them in about the order of their addresses. The chains of the buckets
 * are numbers, with some bits of each hash, so a search rarely inspects a wrong element.
 *
 * @param <E> the type of the elements. A subclass knows their keys and finds the elements
 */
abstract class DenseHashTable<E> {
    /** The position at the end of a chain. The positions of elements start at 1. */
    static final int END = 0;

    private static final int INITIAL_LENGTH = 16;
    private static final int ELEMENTS_PER_BUCKET = 2;

    private @Nullable Object[] elements = new Object[INITIAL_LENGTH];

    /**
     * For each element: the next position of its chain in the low bits, and above it the bits of its hash that the number
     * of its bucket lacks. They are shifted by one, because a position is one bit longer. The sign of a hash is unused.
     */
    private int[] links = new int[INITIAL_LENGTH];

    /**
     * For each chain: its first position in the low bits, and the {@linkplain #mark marks} of its elements. So the search
     * for a new key rarely reads a chain. The mark of a removed element may stay until its chain is empty.
     */
    private int[] buckets = new int[INITIAL_LENGTH / ELEMENTS_PER_BUCKET];

    private int size;

    /** Returns the hash of an element's key. It must not change while the element is in the table. */
    abstract int hashOf(E element);

    final int size() {
        return size;
    }

    /** Returns the position of the first element that may have this hash, or {@link #END}. */
    final int firstMatch(int hash) {
        int head = buckets[bucket(hash)];
        return (mark(hash) & ~head) == 0 ? matchFrom(head & positionBits(), hash) : END;
    }

    /** Returns the position of the next element that may have this hash, or {@link #END}. */
    final int nextMatch(int position, int hash) {
        return matchFrom(next(position), hash);
    }

    @SuppressWarnings({"unchecked", "NullAway"}) // only add() stores elements, and they stand without gaps
    final E at(int position) {
        return (E) elements[position];
    }

    /** Adds an element whose key is not in the table. */
    final void add(E element) {
        if (size + 1 == elements.length) {
            resize(elements.length * 2);
        }
        elements[++size] = element;
        link(size, hashOf(element));
    }

    /** Removes an element. The last one takes its position. Returns false if the element is not in the table. */
    final boolean remove(E element) {
        int hash = hashOf(element);
        int position = firstMatch(hash);
        while (position != END && elements[position] != element) {
            position = nextMatch(position, hash);
        }
        if (position == END) {
            return false;
        }
        redirect(hash, position, next(position));
        if (position != size) {
            redirect(hashOf(at(size)), size, position);
            elements[position] = elements[size];
            links[position] = links[size];
        }
        elements[size--] = null;
        if (elements.length > INITIAL_LENGTH && size < elements.length / 4) {
            resize(elements.length / 2);
        }
        return true;
    }

    /** Removes the elements that match. This reads the whole table, but is much faster for each element than {@link #remove}. */
    final void removeIf(Predicate<? super E> matches) {
        int kept = 0;
        for (int position = 1; position <= size; position++) {
            if (!matches.test(at(position))) {
                elements[++kept] = elements[position];
                links[kept] = hashOf(at(kept));
            }
        }
        Arrays.fill(elements, kept + 1, size + 1, null);
        size = kept;
        rebuild(Math.max(INITIAL_LENGTH, 2 * Integer.highestOneBit(size)));
    }

    /**
     * Calls an action for each element. Engines with the same state may have different orders, so the order must not
     * influence any visible result.
     */
    final void forEach(Consumer<? super E> action) {
        for (int position = 1; position <= size; position++) {
            action.accept(at(position));
        }
    }

    /** Returns the elements in the order of {@link #forEach}. It copies only references, which is quick even for a large table. */
    @SuppressWarnings({"unchecked", "NullAway", "NonApiType"}) // see at(); a caller trims the list
    final ArrayList<E> copy() {
        return new ArrayList<>(Arrays.asList((E[]) Arrays.copyOfRange(elements, 1, size + 1)));
    }

    private int matchFrom(int start, int hash) {
        int position = start;
        while (position != END && ((links[position] ^ (hash << 1)) & ~positionBits()) != 0) {
            position = next(position);
        }
        return position;
    }

    private void link(int position, int hash) {
        int head = buckets[bucket(hash)];
        links[position] = withPosition(hash << 1, head & positionBits());
        buckets[bucket(hash)] = withPosition(head | mark(hash), position);
    }

    /** Makes the chain of a hash go to another position instead of one that it contains. */
    private void redirect(int hash, int old, int fresh) {
        int head = buckets[bucket(hash)];
        int before = head & positionBits();
        if (before == old) {
            buckets[bucket(hash)] = fresh == END ? END : withPosition(head, fresh);
            return;
        }
        while (next(before) != old) {
            before = next(before);
        }
        links[before] = withPosition(links[before], fresh);
    }

    /** Takes the hashes from the chains, which is faster than reading each key. */
    private void resize(int length) {
        for (int bucket = 0; bucket < buckets.length; bucket++) {
            int position = buckets[bucket] & positionBits();
            while (position != END) {
                int next = next(position);
                links[position] = ((links[position] & ~positionBits()) >>> 1) | bucket;
                position = next;
            }
        }
        rebuild(length);
    }

    /** Makes new chains. The caller has replaced the link of each element by its hash. */
    private void rebuild(int length) {
        elements = Arrays.copyOf(elements, length);
        links = Arrays.copyOf(links, length);
        buckets = new int[length / ELEMENTS_PER_BUCKET];
        for (int position = 1; position <= size; position++) {
            link(position, links[position]);
        }
    }

    private int next(int position) {
        return links[position] & positionBits();
    }

    private int bucket(int hash) {
        return hash & (buckets.length - 1);
    }

    /** Returns one of the eight highest bits, or none if the positions of a huge table need that bit. */
    private int mark(int hash) {
        return (Integer.MIN_VALUE >>> ((hash >>> 28) & 7)) & ~positionBits();
    }

    private int withPosition(int highBits, int position) {
        return (highBits & ~positionBits()) | position;
    }

    private int positionBits() {
        return links.length - 1;
    }
}
