package io.claviger.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PasswordOutputTest {
    private static Optional<String> warning(String target) {
        return new PasswordOutput(OutputStream.nullOutputStream(), Optional.of(Path.of(target))).warning();
    }

    @Test
    void warnsOfADiscardedPassword() {
        assertThat(warning("/dev/null").orElseThrow()).contains("the password is lost", "--new-password");
        assertThat(warning("/dev/tty")).isEmpty();
    }
}
