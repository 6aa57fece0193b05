package io.claviger.engine;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * An index of the watches' cursors that have read all their changes and wait for more, by name and by prefix. A change
 * takes time only for those that it concerns.
 */
final class WaitingWatchIndex {
    private final NavigableMap<CursorKey, ChangeCursor> byName = new TreeMap<>();
    private final NavigableMap<CursorKey, ChangeCursor> byPrefix = new TreeMap<>();

    private record CursorKey(String name, long number) implements Comparable<CursorKey> {
        @Override
        public int compareTo(CursorKey other) {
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
            CursorKey before = byPrefix.floorKey(new CursorKey(rest, Long.MAX_VALUE));
            if (before == null) {
                return;
            }
            rest = commonPrefix(rest, before.name);
            wake(byPrefix, rest);
        }
    }

    private static void wake(NavigableMap<CursorKey, ChangeCursor> table, String name) {
        Map<CursorKey, ChangeCursor> matching =
                table.subMap(new CursorKey(name, 0), new CursorKey(name, Long.MAX_VALUE));
        matching.values().forEach(ChangeCursor::changed);
        matching.clear();
    }

    private static String commonPrefix(String a, String b) {
        int length = 0;
        while (length < Math.min(a.length(), b.length()) && a.charAt(length) == b.charAt(length)) {
            length++;
        }
        return a.substring(0, length);
    }

    private NavigableMap<CursorKey, ChangeCursor> tableOf(ChangeCursor cursor) {
        return cursor.selection.isPrefix() ? byPrefix : byName;
    }

    private static CursorKey keyOf(ChangeCursor cursor) {
        return new CursorKey(cursor.selection.name(), cursor.number);
    }
}
