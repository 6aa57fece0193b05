package io.claviger.server.access;

import io.claviger.tls.BadSecurityFileException;
import io.claviger.tls.SmallFile;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rules that follow changes of the access file. Thread-safe.
 *
 * <p>Each check reads the whole file by its path, because timestamps and lengths miss some changes, such as those of
 * links. A changed file is used only if the next check finds the same content, so a file is not used while it is being
 * written. If the file cannot be used, this is logged once and the previous rules stay.
 */
public final class AccessFile {
    private static final Logger log = LoggerFactory.getLogger(AccessFile.class);

    private final Path file;
    private final boolean clientCa;
    private final List<Consumer<AccessRules>> listeners = new CopyOnWriteArrayList<>();
    private final Removals removals = new Removals();
    private volatile AccessRules rules;

    /** The result of the last check. */
    private Reading seen;

    /** The last result that was either used or refused. */
    private Reading decided;

    private AccessFile(Path file, boolean clientCa) throws BadSecurityFileException {
        byte[] content = SmallFile.read(AccessYaml.WHAT, file);
        this.file = file;
        this.clientCa = clientCa;
        this.rules = AccessRules.parse(file, content, clientCa);
        this.decided = new Reading(content, "");
        this.seen = decided;
    }

    /**
     * Reads a file.
     *
     * @param clientCa whether the server verifies client certificates; if not, {@code certificates} is an error
     * @throws BadSecurityFileException if the file cannot be read or is invalid
     */
    public static AccessFile open(Path file, boolean clientCa) throws BadSecurityFileException {
        return new AccessFile(file, clientCa);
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
        return removals.hasPassword(AccessRules.hash(password));
    }

    /** Adds a listener, which {@link #look} calls after {@link #rules} has changed. It must not block. */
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
    public synchronized void look() {
        try {
            Reading found = read();
            boolean settled = found.isSame(seen);
            seen = found;
            if (settled && !found.isSame(decided)) {
                decided = found;
                use(found);
            }
        } catch (RuntimeException broken) {
            log.error("The access file cannot be checked for changes", broken);
        }
    }

    private Reading read() {
        try {
            return new Reading(SmallFile.read(AccessYaml.WHAT, file), "");
        } catch (BadSecurityFileException bad) {
            return new Reading(new byte[0], String.valueOf(bad.getMessage()));
        }
    }

    private void use(Reading found) {
        if (!found.problem.isEmpty()) {
            refuse(found.problem);
            return;
        }
        AccessRules changed;
        try {
            changed = AccessRules.parse(file, found.content, clientCa);
        } catch (BadSecurityFileException bad) {
            refuse(String.valueOf(bad.getMessage()));
            return;
        }
        List<String> removed = removals.note(rules, changed);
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

    private static void refuse(String problem) {
        log.warn("{}. Keeping the previous identities", problem);
    }

    /** The content of the file, or the reason why it cannot be read. */
    private static final class Reading {
        final byte[] content;
        final String problem;

        Reading(byte[] content, String problem) {
            this.content = content;
            this.problem = problem;
        }

        boolean isSame(Reading other) {
            return Arrays.equals(content, other.content) && problem.equals(other.problem);
        }
    }
}
