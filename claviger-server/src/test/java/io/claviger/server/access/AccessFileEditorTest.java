package io.claviger.server.access;

import static io.claviger.server.access.AccessRulesTest.CLEAN;
import static io.claviger.server.access.AccessRulesTest.FILE;
import static io.claviger.server.access.AccessRulesTest.HASH;
import static io.claviger.server.access.AccessRulesTest.meaning;
import static io.claviger.server.access.AccessRulesTest.parse;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import com.google.gson.Strictness;
import io.claviger.tls.BadSecurityFileException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class AccessFileEditorTest {
    private static final String SECOND = AccessRules.hash("second");
    private static final String CI = "ci:\n  allow:\n    \"ci/*\": [lock]\n";

    private static AccessFileEditor editor(String text) throws BadSecurityFileException {
        return new AccessFileEditor(FILE, text.getBytes(UTF_8));
    }

    private static Identity identity(String text) throws BadSecurityFileException {
        return parse(text).identities().get(0);
    }

    private static String text(AccessFileEditor editor) {
        return new String(editor.content(), UTF_8);
    }

    static Stream<String> forms() {
        return AccessRulesTest.forms().stream().filter(form -> !form.contains("*see"));
    }

    @ParameterizedTest
    @MethodSource("forms")
    void eachChangeWorksInEachForm(String form) throws Exception {
        AccessFileEditor editor = editor(form);
        editor.add(identity(CI));
        editor.add(identity("billing: {passwords: " + SECOND + ", users: 'no', limits: {sessions: 5, claims: 6},"
                + " allow: {config/mode: lock, 'a \"b\" #c': read}}"));
        editor.add(identity("ci: {certificates: 'spiffe://ci', limits: {record-bytes: 1KiB}}"));
        editor.remove(identity("billing: {passwords: " + HASH + ", allow: {billing/*: [lock, write]}}"));
        editor.remove("other");
        assertThat(meaning(parse(text(editor)))).isEqualTo(meaning(parse("""
                billing:
                  passwords: SECOND
                  certificates: billing.example.org
                  users: [billing, no]
                  limits: {sessions: 5, claims: 6, record-bytes: 16MiB}
                  allow: {config/mode: [lock, read], 'a "b" #c': read}
                ci: {certificates: 'spiffe://ci', limits: {record-bytes: 1KiB}, allow: {ci/*: lock}}
                """.replace("SECOND", SECOND))));
        if (form.startsWith("{")) {
            JsonObject json = new GsonBuilder()
                    .setStrictness(Strictness.STRICT)
                    .create()
                    .fromJson(text(editor), JsonObject.class);
            assertThat(json.keySet()).containsExactly("billing", "ci");
        }
    }

    @ParameterizedTest
    @MethodSource("forms")
    void eachPartCanBeRemovedInEachForm(String form) throws Exception {
        AccessFileEditor editor = editor(form);
        editor.remove("other");
        editor.remove(identity("billing: {passwords: " + HASH + ", certificates: billing.example.org, users: billing,"
                + " limits: {sessions: 1, record-bytes: 1}, allow: {billing/*: write, config/mode: read}}"));
        assertThat(meaning(parse(text(editor)))).isEqualTo(meaning(parse("billing: {allow: {billing/*: lock}}")));
    }

    @ParameterizedTest
    @MethodSource("forms")
    void addingAndRemovingAnIdentityRestoresTheText(String form) throws Exception {
        AccessFileEditor editor = editor(form);
        editor.add(identity(CI));
        editor.remove("ci");
        assertThat(text(editor).stripTrailing())
                .isEqualTo(form.replace("\uFEFF", "").stripTrailing());
    }

    @Test
    void commentsAndLineEndsStay() throws Exception {
        String before = "\uFEFF# teams\r\na: # ours\r\n  users: [a]\r\n  # inside\r\n\r\n# about b\r\nb: {}\r\n";
        AccessFileEditor editor = new AccessFileEditor(FILE, before.getBytes(UTF_8));
        editor.add(identity(CI));
        editor.remove("a");
        assertThat(text(editor)).isEqualTo("# teams\r\n\r\n# about b\r\nb: {}\r\n" + CI.replace("\n", "\r\n"));
    }

    @Test
    void withoutItsLastIdentityTheFileIsStillValid() throws Exception {
        AccessFileEditor editor = editor("# teams");
        editor.add(identity(CI));
        editor.remove(identity(CI));
        editor.remove("ci");
        assertThat(text(editor)).isEqualTo("# teams\n{}\n");
        editor.add(identity(CI));
        assertThat(text(editor)).isEqualTo("# teams\n" + CI);
    }

    @Test
    void aChangeThatWouldReachAnotherIdentityIsRefused() throws Exception {
        String before = "a:\n  allow: &both {x: [lock]}\nb:\n  allow: *both\n";
        AccessFileEditor editor = editor(before);
        assertThatThrownBy(() -> editor.add(identity("b: {allow: {y: admin}}"))).hasMessageContaining("by hand");
        assertThatThrownBy(() -> editor.remove(identity("a: {allow: {x: lock}}")))
                .hasMessageContaining("by hand");
        assertThatThrownBy(() -> editor.remove("a")).hasMessageContaining("by hand");
        assertThat(text(editor)).isEqualTo(before);
        editor.add(identity(CI));
        editor.remove("b");
        assertThat(text(editor)).isEqualTo("a:\n  allow: &both {x: [lock]}\n" + CI);
    }

    @Test
    void aChangeThatMakesTheFileInvalidIsRefused() throws Exception {
        assertThatThrownBy(() -> editor(CLEAN).add(identity("ci: {passwords: " + HASH + "}")))
                .hasMessageContaining("also in line 2");
        String full = CLEAN + "#".repeat(AccessRules.MAX_BYTES - CLEAN.length());
        assertThatThrownBy(() -> editor(full).add(identity(CI))).hasMessageContaining("would be longer than 1 MiB");
    }

    @Test
    void addingWhatIsThereChangesNothing() throws Exception {
        String text = CLEAN.replace("16MiB", "16777216");
        assertThat(editor(text).add(identity(CLEAN))).isFalse();
    }
}
