package io.claviger.server.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** A state that is the list of all entries. */
class EntryList implements ReplicatedLog.ReplayTarget {
    final List<String> entries = new ArrayList<>();

    @Override
    public void restore(long index, ByteBuffer snapshot) throws IOException {
        byte[] content = new byte[snapshot.remaining()];
        snapshot.get(content);
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(content));
        entries.clear();
        for (int left = in.readInt(); left > 0; left--) {
            entries.add(in.readUTF());
        }
        requireIndex(index, entries.size());
    }

    @Override
    public void apply(long index, byte[] entry) {
        entries.add(new String(entry, ISO_8859_1));
        requireIndex(index, entries.size());
    }

    void writeTo(OutputStream snapshot) throws IOException {
        DataOutputStream out = new DataOutputStream(snapshot);
        out.writeInt(entries.size());
        for (String entry : entries) {
            out.writeUTF(entry);
        }
    }

    private static void requireIndex(long index, long expected) {
        if (index != expected) {
            throw new AssertionError("index " + index + " instead of " + expected);
        }
    }
}
