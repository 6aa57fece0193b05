package io.claviger.server.log;

import java.io.Closeable;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * A disk in memory that simulates power losses. It knows the changes that a power loss can undo: sectors that were
 * written since the last sync of their file, and names that were changed since the last sync of their directory.
 */
final class SimulatedDisk implements Disk {
    /** The states of each directory since its last sync, the newest last. */
    private final Map<Path, Deque<Map<Path, SimulatedFile>>> directories = new HashMap<>();

    private long capacity = Long.MAX_VALUE;
    private int changes;
    private int changesUntilCrash = Integer.MAX_VALUE;
    private int syncsUntilFailure = Integer.MAX_VALUE;

    /** Returns how many changes there were: writes, renames, deletions and syncs. */
    int changes() {
        return changes;
    }

    /** Makes all operations fail after this many more changes, until {@link #restart} or {@link #losePower}. */
    void crashAfter(int more) {
        changesUntilCrash = more;
    }

    boolean hasCrashed() {
        return changesUntilCrash <= 0;
    }

    /** Makes one fsync of a file fail, after this many successful ones. */
    void failSyncAfter(int more) {
        syncsUntilFailure = more;
    }

    /** Sets the free space of the disk. */
    void leaveFree(long bytes) {
        capacity = bytes == Long.MAX_VALUE ? bytes : used() + bytes;
    }

    /** Restarts the machine after its processes were killed. Nothing is lost. */
    void restart() {
        changesUntilCrash = Integer.MAX_VALUE;
        syncsUntilFailure = Integer.MAX_VALUE;
    }

    /** Restarts the machine after a power loss. Of the changes that were not synced, a random part survives. */
    void losePower(RandomGenerator random) {
        restart();
        for (Deque<Map<Path, SimulatedFile>> states : directories.values()) {
            for (int undone = random.nextInt(states.size()); undone > 0; undone--) {
                states.removeLast();
            }
            Map<Path, SimulatedFile> survivor = states.removeLast();
            states.clear();
            states.add(survivor);
        }
        files().forEach(file -> file.losePower(random));
    }

    /** Returns the content of a file for tests that damage it. */
    byte[] content(Path file) {
        return Objects.requireNonNull(names(file).get(file)).content;
    }

    void replace(Path file, byte[] content) {
        SimulatedFile replaced = Objects.requireNonNull(names(file).get(file));
        replaced.content = content;
        replaced.sync(true);
    }

    @Override
    public void createDirectory(Path directory) {
        for (Path each = directory; each != null; each = each.getParent()) {
            directories.computeIfAbsent(each, created -> new ArrayDeque<>(List.of(new TreeMap<>())));
        }
    }

    @Override
    public Closeable lock(Path directory) {
        return () -> {};
    }

    @Override
    public List<String> list(Path directory) {
        Stream<Path> subdirectories =
                directories.keySet().stream().filter(other -> directory.equals(other.getParent()));
        return Stream.concat(newest(directory).keySet().stream(), subdirectories)
                .map(file -> String.valueOf(file.getFileName()))
                .toList();
    }

    @Override
    public SeekableByteChannel open(Path path, OpenOption... options) throws IOException {
        Set<OpenOption> wanted = Set.of(options);
        SimulatedFile file = names(path).get(path);
        if (file == null) {
            if (!wanted.contains(StandardOpenOption.CREATE) && !wanted.contains(StandardOpenOption.CREATE_NEW)) {
                throw new FileNotFoundException(path.toString());
            }
            SimulatedFile created = new SimulatedFile();
            changeNames(path, names -> names.put(path, created));
            return new SimulatedChannel(this, created);
        }
        if (wanted.contains(StandardOpenOption.CREATE_NEW)) {
            throw new IOException(path + " exists");
        }
        SimulatedChannel channel = new SimulatedChannel(this, file);
        if (wanted.contains(StandardOpenOption.TRUNCATE_EXISTING)) {
            channel.truncate(0);
        }
        return channel;
    }

    @Override
    public void sync(SeekableByteChannel channel) throws IOException {
        change();
        boolean works = syncsUntilFailure-- != 0;
        ((SimulatedChannel) channel).file.sync(works);
        if (!works) {
            throw new IOException("Input/output error");
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        SimulatedFile file = Objects.requireNonNull(names(from).get(from), from.toString());
        changeNames(from, names -> {
            names.remove(from);
            names.put(to, file);
        });
    }

    @Override
    public boolean delete(Path file) throws IOException {
        if (directories.containsKey(file)) {
            if (!list(file).isEmpty()) {
                throw new DirectoryNotEmptyException(file.toString());
            }
            change();
            directories.remove(file);
            return true;
        }
        boolean exists = names(file).containsKey(file);
        if (exists) {
            changeNames(file, names -> names.remove(file));
        }
        return exists;
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        change();
        Map<Path, SimulatedFile> newest = newest(directory);
        Deque<Map<Path, SimulatedFile>> states = states(directory);
        states.clear();
        states.add(newest);
    }

    /** Returns how many of the given bytes fit on the disk. */
    int allocate(int bytes) {
        return (int) Math.min(bytes, Math.max(0, capacity - used()));
    }

    /** Counts a change. Fails if the machine has crashed. */
    void change() throws IOException {
        if (hasCrashed() || --changesUntilCrash <= 0) {
            throw new IOException("the machine has crashed");
        }
        changes++;
    }

    private void changeNames(Path file, Consumer<Map<Path, SimulatedFile>> change) throws IOException {
        change();
        Map<Path, SimulatedFile> changed = new TreeMap<>(names(file));
        change.accept(changed);
        states(directory(file)).add(changed);
    }

    private long used() {
        return files().mapToLong(file -> file.content.length).sum();
    }

    private Stream<SimulatedFile> files() {
        return directories.values().stream()
                .flatMap(states -> states.getLast().values().stream())
                .distinct();
    }

    private Map<Path, SimulatedFile> names(Path file) {
        return newest(directory(file));
    }

    private Map<Path, SimulatedFile> newest(Path directory) {
        return states(directory).getLast();
    }

    private Deque<Map<Path, SimulatedFile>> states(Path directory) {
        return Objects.requireNonNull(directories.get(directory), directory.toString());
    }

    private static Path directory(Path file) {
        return Objects.requireNonNull(file.getParent());
    }
}
