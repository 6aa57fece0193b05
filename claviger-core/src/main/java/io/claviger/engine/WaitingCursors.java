package io.claviger.engine;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The cursors that have read all their changes, by name and by prefix. A change takes time only for those that it concerns. */
final class WaitingCursors {
    private final NavigableMap<Key, ChangeCursor> byName = new TreeMap<>();
    private final NavigableMap<Key, ChangeCursor> byPrefix = new TreeMap<>();

    private record Key(String name, long number) implements Comparable<Key> {
        @Override
        public int compareTo(Key other) {
            int order = name.compareTo(other.name);
            return order != 0 ? order : Long.compare(number, other.number);
        }
    }

    void add(ChangeCursor cursor) {
        tableOf(cursor).put(keyOf(cursor), cursor);
    }

    void remove(ChangeCursor cursor) {
        tableOf(cursor).remove(keyOf(cursor));
    }

    void clear() {
        byName.clear();
        byPrefix.clear();
    }

    /** Removes and wakes the cursors that follow a name. */
    void wake(String name) {
        if (!byName.isEmpty()) {
            wake(byName, name);
        }
        // The longest prefix of the name is at most what it shares with the key before it.
        String rest = name;
        while (!byPrefix.isEmpty()) {
            Key before = byPrefix.floorKey(new Key(rest, Long.MAX_VALUE));
            if (before == null) {
                return;
            }
            rest = commonPrefix(rest, before.name);
            wake(byPrefix, rest);
        }
    }

    private static void wake(NavigableMap<Key, ChangeCursor> table, String name) {
        Map<Key, ChangeCursor> concerned = table.subMap(new Key(name, 0), new Key(name, Long.MAX_VALUE));
        concerned.values().forEach(ChangeCursor::changed);
        concerned.clear();
    }

    private static String commonPrefix(String a, String b) {
        int length = 0;
        while (length < Math.min(a.length(), b.length()) && a.charAt(length) == b.charAt(length)) {
            length++;
        }
        return a.substring(0, length);
    }

    private NavigableMap<Key, ChangeCursor> tableOf(ChangeCursor cursor) {
        return cursor.selection.isPrefix() ? byPrefix : byName;
    }

    private static Key keyOf(ChangeCursor cursor) {
        return new Key(cursor.selection.name(), cursor.number);
    }
}
