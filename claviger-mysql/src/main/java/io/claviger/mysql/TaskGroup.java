package io.claviger.mysql;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Selects the tasks of one {@link SharedRun}. They use different rows, and fit into one statement. */
final class TaskGroup {
    /** A larger group would save little, and would repeat more tasks after a conflict. */
    static final int MAX_TASKS = 16;

    private final Set<ByteBuffer> usedIds = new HashSet<>();
    private int idBytes;

    private TaskGroup() {}

    /**
     * Returns a task with those of the queue that share its statements, and removes them from the queue. The result is empty
     * if the task runs alone.
     */
    static List<StatementTask<?>> around(
            StatementTask<?> first, StatementQueue<StatementTask<?>> queue, Sharing sharing) {
        if (sharing == Sharing.OFF || first.sharedIds().isEmpty()) {
            return List.of();
        }
        List<StatementTask<?>> tasks = new ArrayList<>(List.of(first));
        tasks.addAll(queue.takeMore(sharing.minTasks() - 1, waiting -> new TaskGroup().companions(first, waiting)));
        return tasks.size() < sharing.minTasks() ? List.of() : tasks;
    }

    private List<StatementTask<?>> companions(StatementTask<?> first, List<StatementTask<?>> waiting) {
        claimRows(first);
        List<StatementTask<?>> companions = new ArrayList<>();
        for (StatementTask<?> task : waiting) {
            if (companions.size() < MAX_TASKS - 1 && fits(task)) {
                claimRows(task);
                companions.add(task);
            }
        }
        return companions;
    }

    private boolean fits(StatementTask<?> task) {
        List<byte[]> ids = task.sharedIds();
        return !ids.isEmpty()
                && idBytes + bytes(ids) <= RowTable.MAX_SHARED_ID_BYTES
                && ids.stream().map(ByteBuffer::wrap).noneMatch(usedIds::contains);
    }

    private void claimRows(StatementTask<?> task) {
        task.sharedIds().forEach(id -> usedIds.add(ByteBuffer.wrap(id)));
        idBytes += bytes(task.sharedIds());
    }

    private static int bytes(List<byte[]> ids) {
        return ids.stream().mapToInt(id -> id.length).sum();
    }
}
