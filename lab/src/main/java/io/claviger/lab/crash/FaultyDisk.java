package io.claviger.lab.crash;

import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Controls {@code lab/faulty-disk.c} in one node, through a file that both have mapped. The settings outlast a restart. */
final class FaultyDisk {
    /** Without a delay, a file system in memory would leave no moment between two steps. */
    private static final int DEFAULT_SYNC_MILLIS = 1;

    // The layout of struct control.
    private static final int SYNC_MILLIS = 0;
    private static final int TRAP = 4;
    private static final int REACHED = 8;
    private static final int ERROR = 12;
    private static final int CALL = 16;
    private static final int PATTERN = 20;
    private static final int SIZE = 256;

    private final ByteBuffer control;

    /** A call of the C library, with its number in {@code enum call}. */
    enum LibcCall {
        NONE(0),
        CREATE(1),
        OPEN(2),
        WRITE(3),
        SYNC(4),
        RENAME(5),
        DELETE(6);

        private final int number;

        LibcCall(int number) {
            this.number = number;
        }
    }

    /** An error of a disk, with its number on Linux. */
    enum Errno {
        EIO(5),
        ENOSPC(28);

        private final int number;

        Errno(int number) {
            this.number = number;
        }
    }

    FaultyDisk(Path file) throws IOException {
        try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            control = channel.map(FileChannel.MapMode.READ_WRITE, 0, SIZE).order(ByteOrder.nativeOrder());
        }
        repair();
    }

    /** Makes each request to make data durable take this long. */
    void slowDown(int millis) {
        set(SYNC_MILLIS, millis);
    }

    /** Holds these calls from now on, and lets those of the previous trap continue. In the pattern, * matches any text. */
    void trap(LibcCall call, String pattern) {
        set(CALL, LibcCall.NONE.number);
        set(ERROR, 0);
        control.put(PATTERN, (pattern + "\0").getBytes(StandardCharsets.UTF_8));
        set(CALL, call.number);
        set(TRAP, get(TRAP) + 1);
    }

    /** Returns whether the present trap has caught a call. */
    boolean hasCaught() {
        return get(REACHED) == get(TRAP);
    }

    /** Lets the calls in the trap fail, and all further ones that it catches. */
    void fail(Errno error) {
        set(ERROR, error.number);
    }

    /** Ends all faults. */
    void repair() {
        slowDown(DEFAULT_SYNC_MILLIS);
        release();
    }

    /** Ends the trap. The disk keeps its speed. */
    void release() {
        trap(LibcCall.NONE, "");
    }

    private void set(int field, int value) {
        VarHandle.fullFence();
        control.putInt(field, value);
    }

    private int get(int field) {
        VarHandle.fullFence();
        return control.getInt(field);
    }
}
