package io.claviger.engine;

import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A hash table for elements that contain their own keys. It takes 10 to 20 bytes for each element, while
 * {@link java.util.HashMap} needs a node of 32 bytes besides its slots. It shrinks when elements are removed (L8).
 *
 * <p>A large table is slow where it jumps through the heap. So the elements stand in one array without gaps, a new one at
 * its end: a resize and the garbage collector read them in about the order of their addresses. The chains of the buckets
 * are numbers, with some bits of each hash, so a search rarely looks at a wrong element.
 *
 * @param <E> the type of the elements. A subclass knows their keys and finds the elements
 */
abstract class DenseTable<E> {
    /** The position at the end of a chain. The positions of elements start at 1. */
    static final int END = 0;

    private static final int INITIAL_LENGTH = 16;
    private static final int ELEMENTS_PER_BUCKET = 2;

    private @Nullable Object[] elements = new Object[INITIAL_LENGTH];

    /** For each element: the next position of its chain in the low bits, and the high bits of its hash. */
    private int[] links = new int[INITIAL_LENGTH];

    /** The first position of each chain. */
    private int[] buckets = new int[INITIAL_LENGTH / ELEMENTS_PER_BUCKET];

    private int size;

    /** Returns the hash of an element's key. It must not change while the element is in the table. */
    abstract int hashOf(E element);

    final int size() {
        return size;
    }

    /** Returns the position of the first element that may have this hash, or {@link #END}. */
    final int firstMatch(int hash) {
        return matchFrom(buckets[bucket(hash)], hash);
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
        link(size);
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
            }
        }
        Arrays.fill(elements, kept + 1, size + 1, null);
        size = kept;
        resize(Math.max(INITIAL_LENGTH, 2 * Integer.highestOneBit(size)));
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

    private int matchFrom(int start, int hash) {
        int position = start;
        while (position != END && ((links[position] ^ hash) & ~positionBits()) != 0) {
            position = next(position);
        }
        return position;
    }

    private void link(int position) {
        int hash = hashOf(at(position));
        links[position] = (hash & ~positionBits()) | buckets[bucket(hash)];
        buckets[bucket(hash)] = position;
    }

    /** Makes the chain of a hash go to another position in place of one that it contains. */
    private void redirect(int hash, int old, int fresh) {
        int before = buckets[bucket(hash)];
        if (before == old) {
            buckets[bucket(hash)] = fresh;
            return;
        }
        while (next(before) != old) {
            before = next(before);
        }
        links[before] = (links[before] & ~positionBits()) | fresh;
    }

    private void resize(int length) {
        elements = Arrays.copyOf(elements, length);
        links = new int[length];
        buckets = new int[length / ELEMENTS_PER_BUCKET];
        for (int position = 1; position <= size; position++) {
            link(position);
        }
    }

    private int next(int position) {
        return links[position] & positionBits();
    }

    private int bucket(int hash) {
        return hash & (buckets.length - 1);
    }

    private int positionBits() {
        return links.length - 1;
    }
}
