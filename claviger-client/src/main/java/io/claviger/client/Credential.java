package io.claviger.client;

import io.claviger.tls.PasswordFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The password of one client. After a refusal it follows its file, so that a password can be replaced under a running job.
 * Thread-safe.
 */
final class Credential {
    private final Optional<Path> file;
    private final Consumer<String> refusals;
    private volatile String password;

    /** Whether the user knows of the refusal that lasts now. */
    private volatile boolean told;

    /**
     * Creates a credential.
     *
     * @param password empty = none
     * @param file where the password was read
     * @param refusals gets the reason of a refusal against which the file has no other password
     */
    Credential(String password, Optional<Path> file, Consumer<String> refusals) {
        this.password = password;
        this.file = file;
        this.refusals = refusals;
    }

    String password() {
        return password;
    }

    /** Notes that a server has accepted the client. Never blocks. */
    void accepted() {
        told = false;
    }

    /** Returns whether the file may have a password that has not been tried yet. Never blocks. */
    boolean mayHaveAnother() {
        return file.isPresent() && !told;
    }

    /** Handles the refusal of an attempt with the password {@code sent}. <b>Blocks</b> while it reads the file. */
    synchronized void refused(String sent, String reason) {
        String why = reason;
        try {
            // A pipe can be read only once.
            password = file.filter(Files::isRegularFile).map(PasswordFile::read).orElse(password);
        } catch (IllegalArgumentException unusable) {
            why += "; " + unusable.getMessage();
        }
        if (password.equals(sent) && !told) {
            told = true;
            refusals.accept(why);
        }
    }
}
