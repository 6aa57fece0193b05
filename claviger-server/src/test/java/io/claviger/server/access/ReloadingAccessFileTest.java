package io.claviger.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReloadingAccessFileTest {
    private final List<String> changes = new ArrayList<>();

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets this field.
    private Path folder;

    private ReloadingAccessFile open(Path file) throws Exception {
        ReloadingAccessFile access = ReloadingAccessFile.open(file, false);
        access.addListener(rules -> changes.add(rules.identities().toString()));
        return access;
    }

    private static void settle(ReloadingAccessFile access) {
        for (int i = 0; i < 4; i++) {
            access.reloadIfChanged();
        }
    }

    @Test
    void A6_anIdentityThatOnlyReadsChangesNothingForTheSharedPassword() throws Exception {
        String reader = "monitoring: {allow: {'*': [read]}}\n";
        Path file = Files.writeString(folder.resolve("access.yaml"), reader);
        ReloadingAccessFile access = open(file);
        Caller shared = Caller.of(access, rules -> Optional.of(rules.shared())).orElseThrow();
        assertThat(shared.hasRivals()).isFalse();
        assertThat(shared.label("job")).isEqualTo("job");

        Files.writeString(file, reader + "team: {allow: {x: [lock]}}\n");
        settle(access);
        assertThat(shared.hasRivals()).isTrue();
        assertThat(shared.label("job")).isEqualTo("shared: job");
    }

    @Test
    void aFileIsNotUsedWhileItIsBeingWritten() throws Exception {
        Path file = Files.writeString(folder.resolve("access.yaml"), "a: {}\n");
        ReloadingAccessFile access = open(file);
        Files.writeString(file, "b: {}\n");
        access.reloadIfChanged();
        Files.writeString(file, "b: {}\nc: {}\n");
        settle(access);
        assertThat(changes).containsExactly("[b, c]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "# only a comment", "b: {allow: {x: [lo", "b: {certificates: b}", "missing"})
    void anUnusableFileKeepsThePreviousRules(String text) throws Exception {
        Path file = Files.writeString(folder.resolve("access.yaml"), "a: {}\n");
        ReloadingAccessFile access = open(file);
        AccessRules before = access.rules();
        Files.writeString(file, text);
        if (text.equals("missing")) {
            Files.delete(file);
        }
        settle(access);
        assertThat(access.rules()).isSameAs(before);
        Files.writeString(file, "{}");
        settle(access);
        assertThat(changes).containsExactly("[]");
    }

    @Test
    void followsTheLinksOfAKubernetesVolume() throws Exception {
        for (String version : List.of("a", "b")) {
            Files.writeString(Files.createDirectory(folder.resolve(version)).resolve("access.yaml"), version + ": {}");
        }
        Files.createSymbolicLink(folder.resolve("..data"), Path.of("a"));
        ReloadingAccessFile access =
                open(Files.createSymbolicLink(folder.resolve("access.yaml"), Path.of("..data/access.yaml")));
        Path next = Files.createSymbolicLink(folder.resolve("..data_tmp"), Path.of("b"));
        Files.move(next, folder.resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
        settle(access);
        assertThat(changes).containsExactly("[b]");
    }

    @Test
    void aChangeNamesWhoLosesAccess() throws Exception {
        String password = "a: {passwords: [" + AccessRules.hash("old") + "]}\n";
        AccessRules before =
                rules(password + "b: {users: [b]}\nc: {certificates: [c]}\nd: {}\ne: {users: [e]}\nshared: {}");
        AccessRules after = rules("a: {}\nb: {}\nc: {}\ne: {users: [e, f]}");
        assertThat(new RemovedCredentialTracker().recordChange(before, after))
                .containsExactly("a password of a", "a user of b", "a certificate of c", "the identity d");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Shared", "SHARED"})
    void aMisspeltSharedEntryIsRefused(String name) {
        assertThatThrownBy(() -> rules(name + ": {allow: {'*': [read]}}"))
                .hasMessageContainingAll("line 1", "For the shared password, write shared");
    }

    private AccessRules rules(String text) throws Exception {
        return AccessRules.read(Files.writeString(folder.resolve("access.yaml"), text), true);
    }

    @Test
    void aFileOverOneMebibyteIsRefused() throws Exception {
        Path file = Files.writeString(folder.resolve("access.yaml"), "a: {}\n" + "#".repeat(AccessRules.MAX_BYTES));
        assertThatThrownBy(() -> open(file)).hasMessageContaining("is longer than 1 MiB");
    }
}
