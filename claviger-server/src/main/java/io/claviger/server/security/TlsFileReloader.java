package io.claviger.server.security;

import io.claviger.tls.BadSecurityFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Holds a value that is parsed from TLS files, and reloads it when the files change. Each check compares the whole
 * content of the files, because timestamps and lengths miss some changes, such as those of links. Changed files are
 * used only if the next check finds the same content. So a certificate and a key that are replaced one after the other
 * are not read in between. If new files cannot be used, this is logged once and the previous value stays. Thread-safe.
 */
final class TlsFileReloader<T> {
    private final TlsFiles files;
    private final Parser<T> parser;
    private final Consumer<T> reloaded;
    private final Logger log;
    private volatile T current;
    private final List<ReloadCondition> conditions = new ArrayList<>();

    /** The result of the last check: the content of the files, or the error message. */
    private Object lastRead;

    /** The last result that was either used or refused. */
    private Object lastHandled;

    /** Makes the value from the content of the files. */
    interface Parser<T> {
        T parse(TlsFiles files, TlsFiles.Content content) throws BadSecurityFileException;
    }

    /** A rule that involves other files or the time, so it may fail now and hold later. */
    interface ReloadCondition {
        void check(TlsFiles.Content changed) throws BadSecurityFileException;
    }

    /** @throws BadSecurityFileException if the files cannot be used */
    TlsFileReloader(TlsFiles files, Parser<T> parser, Logger log, Consumer<T> reloaded)
            throws BadSecurityFileException {
        TlsFiles.Content content = files.read();
        this.files = files;
        this.parser = parser;
        this.log = log;
        this.reloaded = reloaded;
        this.current = parser.parse(files, content);
        this.lastHandled = content;
        this.lastRead = content;
    }

    T current() {
        return current;
    }

    /** Uses changed files only while the condition holds. */
    synchronized void require(ReloadCondition required) {
        conditions.add(required);
    }

    /** Checks the files for changes. Never throws, because a scheduler would then stop the calls. */
    synchronized void reloadIfChanged() {
        try {
            checkFiles();
        } catch (RuntimeException broken) {
            log.error("The TLS files cannot be checked for changes", broken);
        }
    }

    private void checkFiles() {
        Object found = contentOrProblem();
        boolean stable = found.equals(lastRead);
        lastRead = found;
        if (!stable || found.equals(lastHandled)) {
            return;
        }
        lastHandled = found;
        if (found instanceof TlsFiles.Content content) {
            apply(content);
        } else {
            warnAndKeepPrevious(found);
        }
    }

    private Object contentOrProblem() {
        try {
            TlsFiles.Content content = files.read();
            if (!content.equals(lastHandled)) {
                for (ReloadCondition condition : conditions) {
                    condition.check(content);
                }
            }
            return content;
        } catch (BadSecurityFileException bad) {
            return String.valueOf(bad.getMessage());
        }
    }

    private void apply(TlsFiles.Content content) {
        try {
            current = parser.parse(files, content);
            reloaded.accept(current);
        } catch (BadSecurityFileException bad) {
            warnAndKeepPrevious(bad.getMessage());
        }
    }

    private void warnAndKeepPrevious(@Nullable Object problem) {
        log.warn("{}. Keeping the previous certificate", problem);
    }
}
