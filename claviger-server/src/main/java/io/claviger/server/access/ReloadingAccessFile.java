package io.claviger.server.access;

import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.SmallFileReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the rules of the access file, and reloads them when the file changes. Thread-safe.
 *
 * <p>Each check reads the whole file by its path, because timestamps and lengths miss some changes, such as those of
 * links. A changed file is used only if the next check finds the same content, so a file is not used while it is being
 * written. If the file cannot be used, this is logged once and the previous rules stay.
 */
public final class ReloadingAccessFile {
    private static final Logger log = LoggerFactory.getLogger(ReloadingAccessFile.class);

    private final Path file;
    private final boolean clientCa;
    private final List<Consumer<AccessRules>> listeners = new CopyOnWriteArrayList<>();
    private final RemovedCredentialTracker removedCredentials = new RemovedCredentialTracker();
    private volatile AccessRules rules;

    /** The result of the last check. */
    private ReadResult lastRead;

    /** The last result that was either used or refused. */
    private ReadResult lastHandled;

    private ReloadingAccessFile(Path file, boolean clientCa) throws BadSecurityFileException {
        byte[] content = readProtected(file);
        this.file = file;
        this.clientCa = clientCa;
        this.rules = AccessRules.parse(file, content, clientCa);
        this.lastHandled = new ReadResult(content, "");
        this.lastRead = lastHandled;
    }

    /**
     * Reads a file.
     *
     * @param clientCa whether the server verifies client certificates; if not, {@code certificates} is an error
     * @throws BadSecurityFileException if the file cannot be read, is invalid, or can be changed by all users
     */
    public static ReloadingAccessFile open(Path file, boolean clientCa) throws BadSecurityFileException {
        return new ReloadingAccessFile(file, clientCa);
    }

    public Path path() {
        return file;
    }

    /** Returns the current rules: the same object until the file changes. Never blocks. */
    public AccessRules rules() {
        return rules;
    }

    /** Returns whether a change has removed this password since the file was opened. */
    public boolean hasRemoved(byte[] password) {
        return removedCredentials.hasPassword(AccessRules.hash(password));
    }

    /** Adds a listener, which {@link #reloadIfChanged} calls after {@link #rules} has changed. It must not block. */
    public void addListener(Consumer<AccessRules> listener) {
        listeners.add(listener);
    }

    public void removeListener(Consumer<AccessRules> listener) {
        listeners.remove(listener);
    }

    /**
     * Checks the file for changes. Must be called regularly; a change takes effect with the second call. Never throws,
     * because a scheduler would then stop the calls.
     */
    public synchronized void reloadIfChanged() {
        try {
            ReadResult found = read();
            boolean stable = found.isSame(lastRead);
            lastRead = found;
            if (stable && !found.isSame(lastHandled)) {
                lastHandled = found;
                apply(found);
            }
        } catch (RuntimeException broken) {
            log.error("The access file cannot be checked for changes", broken);
        }
    }

    private ReadResult read() {
        try {
            return new ReadResult(readProtected(file), "");
        } catch (BadSecurityFileException bad) {
            return new ReadResult(new byte[0], String.valueOf(bad.getMessage()));
        }
    }

    /** Checks only the file's own mode, because all users can write to the directories that Kubernetes mounts. */
    private static byte[] readProtected(Path file) throws BadSecurityFileException {
        byte[] content = SmallFileReader.read(AccessYamlReader.FILE_KIND, file);
        PosixFileAttributeView mode = Files.getFileAttributeView(file, PosixFileAttributeView.class);
        try {
            if (mode != null && mode.readAttributes().permissions().contains(PosixFilePermission.OTHERS_WRITE)) {
                throw new BadSecurityFileException(
                        AccessYamlReader.FILE_KIND,
                        file,
                        "all users of this host can change it, and so give themselves any role. Run: chmod o-w "
                                + file);
            }
        } catch (IOException replaced) {
            throw new BadSecurityFileException(
                    AccessYamlReader.FILE_KIND, file, "cannot be read: " + replaced.getMessage());
        }
        return content;
    }

    private void apply(ReadResult found) {
        if (!found.problem.isEmpty()) {
            warnAndKeepPrevious(found.problem);
            return;
        }
        AccessRules changed;
        try {
            changed = AccessRules.parse(file, found.content, clientCa);
        } catch (BadSecurityFileException bad) {
            warnAndKeepPrevious(String.valueOf(bad.getMessage()));
            return;
        }
        List<String> removed = removedCredentials.recordChange(rules, changed);
        rules = changed;
        if (!removed.isEmpty()) {
            log.warn(
                    "The access file {} no longer has {}. Their clients lose their connections",
                    file,
                    String.join(", ", removed));
        }
        log.info(
                "Access file {} reloaded (identities: {}, checksum: {})",
                file,
                rules.identities().size(),
                rules.checksum());
        for (Consumer<AccessRules> listener : listeners) {
            try {
                listener.accept(rules);
            } catch (RuntimeException broken) {
                log.error("The changed access file could not be applied to all connections", broken);
            }
        }
    }

    private static void warnAndKeepPrevious(String problem) {
        log.warn("{}. Keeping the previous identities", problem);
    }

    /** The content of the file, or the reason why it cannot be read. */
    private static final class ReadResult {
        final byte[] content;
        final String problem;

        ReadResult(byte[] content, String problem) {
            this.content = content;
            this.problem = problem;
        }

        boolean isSame(ReadResult other) {
            return Arrays.equals(content, other.content) && problem.equals(other.problem);
        }
    }
}
