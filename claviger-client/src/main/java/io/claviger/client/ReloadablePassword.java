package io.claviger.client;

import io.claviger.tls.PasswordFileReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The password of one client. It is reloaded from its file after a refusal, so that a password can be replaced under a
 * running job. Thread-safe.
 */
final class ReloadablePassword {
    private final Optional<Path> file;
    private final Consumer<String> refusalListener;
    private volatile String password;

    /** Whether the current refusal was reported to the user. */
    private volatile boolean refusalReported;

    /**
     * Creates a reloadable password.
     *
     * @param password empty = none
     * @param file where the password was read
     * @param refusalListener receives the reason of a refusal if the file has no other password to try
     */
    ReloadablePassword(String password, Optional<Path> file, Consumer<String> refusalListener) {
        this.password = password;
        this.file = file;
        this.refusalListener = refusalListener;
    }

    String password() {
        return password;
    }

    /** Records that a server has accepted the client. Never blocks. */
    void accepted() {
        refusalReported = false;
    }

    /** Returns whether the file may have a password that has not been tried yet. Never blocks. */
    boolean mayHaveAnother() {
        return file.isPresent() && !refusalReported;
    }

    /** Handles the refusal of an attempt with the password {@code sent}. <b>Blocks</b> while it reads the file. */
    synchronized void refused(String sent, String reason) {
        String message = reason;
        try {
            // A pipe can be read only once.
            password = file.filter(Files::isRegularFile)
                    .map(PasswordFileReader::read)
                    .orElse(password);
        } catch (IllegalArgumentException unusable) {
            message += "; " + unusable.getMessage();
        }
        if (password.equals(sent) && !refusalReported) {
            refusalReported = true;
            refusalListener.accept(message);
        }
    }
}
