package io.claviger.server.security;

import io.claviger.tls.BadSecurityFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A value that follows changes of TLS files. Each check compares the whole content of the files, because timestamps and
 * lengths miss some changes, such as those of links. Changed files are used only if the next check finds the same
 * content. So a certificate and a key that are replaced one after the other are not read in between. If new files cannot
 * be used, this is logged once and the previous value stays. Thread-safe.
 */
final class FollowedFiles<T> {
    private final TlsFiles files;
    private final Parser<T> parser;
    private final Consumer<T> reloaded;
    private final Logger log;
    private volatile T current;
    private final List<Condition> conditions = new ArrayList<>();

    /** The result of the last check: the content of the files, or the error message. */
    private Object seen;

    /** The last result that was either used or refused. */
    private Object decided;

    /** Makes the value from the content of the files. */
    interface Parser<T> {
        T parse(TlsFiles files, TlsFiles.Content content) throws BadSecurityFileException;
    }

    /** A rule that involves other files or the time, so that it may hold later. */
    interface Condition {
        void check(TlsFiles.Content changed) throws BadSecurityFileException;
    }

    /** @throws BadSecurityFileException if the files cannot be used */
    FollowedFiles(TlsFiles files, Parser<T> parser, Logger log, Consumer<T> reloaded) throws BadSecurityFileException {
        TlsFiles.Content content = files.read();
        this.files = files;
        this.parser = parser;
        this.log = log;
        this.reloaded = reloaded;
        this.current = parser.parse(files, content);
        this.decided = content;
        this.seen = content;
    }

    T current() {
        return current;
    }

    /** Uses changed files only while the condition holds. */
    synchronized void require(Condition required) {
        conditions.add(required);
    }

    /** Checks the files for changes. Never throws, because a scheduler would then stop the calls. */
    synchronized void look() {
        try {
            lookOnce();
        } catch (RuntimeException broken) {
            log.error("The TLS files cannot be checked for changes", broken);
        }
    }

    private void lookOnce() {
        Object found = contentOrProblem();
        boolean settled = found.equals(seen);
        seen = found;
        if (!settled || found.equals(decided)) {
            return;
        }
        decided = found;
        if (found instanceof TlsFiles.Content content) {
            use(content);
        } else {
            refuse(found);
        }
    }

    private Object contentOrProblem() {
        try {
            TlsFiles.Content content = files.read();
            if (!content.equals(decided)) {
                for (Condition condition : conditions) {
                    condition.check(content);
                }
            }
            return content;
        } catch (BadSecurityFileException bad) {
            return String.valueOf(bad.getMessage());
        }
    }

    private void use(TlsFiles.Content content) {
        try {
            current = parser.parse(files, content);
            reloaded.accept(current);
        } catch (BadSecurityFileException bad) {
            refuse(bad.getMessage());
        }
    }

    private void refuse(@Nullable Object problem) {
        log.warn("{}. Keeping the previous certificate", problem);
    }
}
