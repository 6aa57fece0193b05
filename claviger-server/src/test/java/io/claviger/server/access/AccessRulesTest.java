package io.claviger.server.access;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.claviger.server.access.Identity.Credentials;
import io.claviger.server.access.Identity.Limits;
import io.claviger.tls.BadSecurityFileException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class AccessRulesTest {
    static final Path FILE = Path.of("access.yaml");
    static final String HASH = AccessRules.hash("hunter2");

    static final String CLEAN = """
            billing:
              passwords: [HASH]
              certificates: [billing.example.org]
              users: [billing]
              limits: {sessions: 200, record-bytes: 16MiB}
              allow:
                "billing/*": [lock, write]
                "config/mode": [read]
            other:
              allow: {"*": [read]}
            """.replace("HASH", HASH);

    /** Texts that mean the same as {@link #CLEAN}. */
    static List<String> forms() {
        return List.of(
                CLEAN,
                CLEAN.replace("\n", "\r\n"),
                CLEAN.replace("\n", "\r"),
                "\uFEFF" + CLEAN,
                CLEAN.strip(),
                "%YAML 1.2\n---\n" + CLEAN + "...\n",
                "---\n" + CLEAN + "---\n",
                "# 🔑 teams\n\n" + CLEAN.replace("\n", "  # why, [not]\n\n"),
                CLEAN.indent(3),
                CLEAN.replace("users: ", "users:\u00a0").replace("mode\": ", "mode\":\u00a0"),
                CLEAN.replace(": ", ":\t").replace(", ", ",\t").replace("\n", "\t# why\n\t\n"),
                CLEAN.replace("16MiB", "16Mi"),
                CLEAN.replace("16MiB", "16384 kib"),
                CLEAN.replace("  ", "    "),
                CLEAN.replace('"', '\''),
                CLEAN.replace("\"billing/*\"", "billing/*").replace("[read]", "read"),
                CLEAN.replace("[lock, write]", "Lock, WRITE").replace("16MiB", "16 MiB"),
                CLEAN.replace("[" + HASH + "]", HASH.toUpperCase(java.util.Locale.ROOT)),
                CLEAN.replace("[lock, write]", "\n      - write\n      - lock")
                        .replace("[" + HASH + "]", "\n  - " + HASH),
                CLEAN.replace("[" + HASH + "]", "[\n    " + HASH + ", # first\n  ]"),
                CLEAN.replace("mode\": [read]", "mode\": &see [read]").replace("\"*\": [read]", "\"*\": *see"),
                """
                {"billing": {"passwords": ["HASH"], "certificates": ["billing.example.org"], "users": ["billing"],
                  "limits": {"sessions": 200, "record-bytes": 16777216},
                  "allow": {"billing/*": ["lock", "write"], "config/mode": ["read"]}},
                 "other": {"allow": {"*": ["read"]}}}
                """.replace("HASH", HASH));
    }

    static AccessRules parse(String text) throws BadSecurityFileException {
        return AccessRules.parse(FILE, text.getBytes(UTF_8), true);
    }

    static String meaning(AccessRules rules) {
        return rules.identities().stream()
                .map(each -> each.name()
                        + each.credentials()
                        + each.limits()
                        + each.permissions().stream()
                                .map(permission -> permission.pattern() + permission.roles())
                                .toList())
                .collect(joining("\n"));
    }

    @Test
    void aMegabyteIsDecimal() {
        assertThat(Limits.NONE.with("record-bytes", "16MB").recordBytes()).isEqualTo(16_000_000);
    }

    @Test
    void findsAnIdentityByEachCredential() throws Exception {
        AccessRules rules = parse(CLEAN);
        Identity billing = rules.byName("billing").orElseThrow();
        assertThat(rules.byPassword("hunter2".getBytes(UTF_8))).contains(billing);
        assertThat(rules.byCertificate("Billing.Example.org")).contains(billing);
        assertThat(rules.byUser("billing")).contains(billing);
        assertThat(rules.byPassword(HASH.getBytes(UTF_8))).isEmpty();
        assertThat(rules.byUser("Billing")).isEmpty();
        assertThat(billing.limits()).isEqualTo(new Limits(200, Limits.UNLIMITED, 16 << 20));
        assertThat(billing.permissionFor(AccessRole.READ, "billing/1")
                        .orElseThrow()
                        .line())
                .isEqualTo(7);
        assertThat(billing.may(AccessRole.LOCK, "config/mode")).isFalse();
        assertThat(billing.may(AccessRole.READ, "config/mode2")).isFalse();
        assertThat(billing.may(AccessRole.ADMIN, "billing/1")).isFalse();
        assertThat(billing.mayAll(AccessRole.READ)).isFalse();
        assertThat(rules.byName("other").orElseThrow().mayAll(AccessRole.READ)).isTrue();
    }

    @Test
    void theSharedPasswordIsAnAdministratorUnlessItHasAnEntry() throws Exception {
        assertThat(parse("{}").shared().mayAll(AccessRole.ADMIN)).isTrue();
        assertThat(parse("shared: {allow: {'*': read}}").shared().mayAll(AccessRole.LOCK))
                .isFalse();
    }

    @Test
    void theFastTestAgreesWithTryingEachPattern() {
        Random random = new Random(1);
        IntFunction<String> word = most -> random.ints(random.nextInt(most), 'a', 'd')
                .mapToObj(Character::toString)
                .collect(joining());
        for (int round = 0; round < 300; round++) {
            List<Permission> permissions = IntStream.range(0, random.nextInt(12))
                    .mapToObj(line -> new Permission(
                            word.apply(4) + (random.nextBoolean() ? "*" : "a"),
                            Set.of(List.of(AccessRole.values()).get(random.nextInt(4))),
                            line))
                    .toList();
            Identity identity = new Identity("a", Credentials.NONE, permissions, Limits.NONE);
            for (int i = 0; i < 50; i++) {
                String name = word.apply(6);
                AccessRole role = List.of(AccessRole.values()).get(i % 4);
                assertThat(identity.may(role, name))
                        .isEqualTo(identity.permissionFor(role, name).isPresent());
            }
        }
    }

    @ParameterizedTest
    @MethodSource("forms")
    void ordinaryFormsOfYamlMeanTheSame(String text) throws Exception {
        assertThat(meaning(parse(text))).isEqualTo(meaning(parse(CLEAN)));
    }

    @Test
    void otherEncodingsAreRefused() {
        byte[] latin = "a: {allow: {büro: lock}}".getBytes(StandardCharsets.ISO_8859_1);
        for (byte[] content :
                List.of(latin, ("\uFEFF" + CLEAN).getBytes(UTF_16LE), ("\uFEFF" + CLEAN).getBytes(UTF_16BE))) {
            assertThatThrownBy(() -> AccessRules.parse(FILE, content, true))
                    .hasMessageContaining("is not UTF-8. Save it");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"no", "007", "1e3", "true", "0x10", "1.10", "2026-01-01"})
    void aWordThatYamlCouldTakeForAnotherTypeStaysText(String word) throws Exception {
        AccessRules rules = parse(word + ": {users: [" + word + "], allow: {" + word + ": lock}}");
        assertThat(rules.byUser(word).orElseThrow().name()).isEqualTo(word);
        assertThat(rules.byUser(word).orElseThrow().may(AccessRole.LOCK, word)).isTrue();
    }

    private static String lines(int count, String format) {
        return IntStream.range(0, count)
                .mapToObj(i -> format.replace("#", "" + i))
                .collect(joining());
    }

    static Stream<Arguments> badFiles() {
        return Stream.of(
                arguments(CLEAN.replace("users", "user"), "line 4: unknown field 'user'. Did you mean users?"),
                arguments(CLEAN.replace("write", "wirte"), "line 7: unknown role 'wirte'. Did you mean write?"),
                arguments(CLEAN.replace("[lock, write]", "\n    - lock\n    - all"), "line 9: unknown role 'all'"),
                arguments(CLEAN.replace("lock, write", "lock write"), "line 7: unknown role 'lock write'"),
                arguments(CLEAN.replace("write", "lock"), "line 7: the role lock appears twice"),
                arguments(CLEAN.replace("[lock, write]", "[]"), "line 7: the pattern 'billing/*' has no role"),
                arguments(CLEAN.replace("[lock, write]", ""), "line 7: 'billing/*' has no value"),
                arguments(CLEAN + "  passwords: " + HASH, "line 11: this password is also in line 2"),
                arguments(CLEAN + "  users: [billing]", "line 11: this user is also in line 4"),
                arguments(CLEAN + "  certificates: BILLING.example.org", "line 11: this certificate is also in line 3"),
                arguments(CLEAN + "'billing': {}", "line 11: the identity 'billing' is also in line 1"),
                arguments(CLEAN + "  allow: {}", "line 11: the field 'allow' is also in line 10"),
                arguments(
                        CLEAN.replace("config/mode", "billing/*"), "line 8: the pattern 'billing/*' is also in line 7"),
                arguments(CLEAN.replace("billing/*", "*/42"), "line 7: the pattern '*/42' has a * before its end"),
                arguments(CLEAN.replace("billing/*", "billing/**"), "line 7: the pattern 'billing/**' has a * before"),
                arguments(CLEAN.replace("billing/*", "!hr/*"), "line 7: the pattern '!hr/*' begins with !"),
                arguments(CLEAN.replace("billing/*", ""), "line 7: a pattern is empty"),
                arguments(CLEAN.replace("billing/*", "a "), "line 7: the pattern 'a ' ends with a space"),
                arguments(CLEAN.replace("billing/*", "a\\nb"), "line 7: the pattern 'a\\x0ab' has a control"),
                arguments(CLEAN.replace("billing/*", "a".repeat(513)), "is longer than 512 characters"),
                arguments(CLEAN.replace("\"config/mode\"", "“mode”"), "line 8: the pattern '“mode”' has quotation"),
                arguments(CLEAN.replace("\"billing/*\"", "*"), "line 7: not YAML. A * at the start of a text needs"),
                arguments(CLEAN.replace("\"*\"", "*"), "line 10: not YAML. A * at the start of a text needs"),
                arguments(CLEAN.replace("\"billing/*\"", "!hr a"), "line 7: a text begins with !"),
                arguments(CLEAN.replace(HASH, "hunter2"), "line 2: a password must be written as sha256:"),
                arguments(CLEAN.replace(HASH, "sha256: hunter2"), "line 2: a password must be written as sha256:"),
                arguments(CLEAN.replace(HASH, "*hunter2"), "line 2: not YAML"),
                arguments(CLEAN.replace(HASH, HASH.substring(0, 40)), "line 2: a password must be written as sha256:"),
                arguments(CLEAN.replace(HASH, AccessRules.hash("")), "line 2: this is the hash of an empty password"),
                arguments(CLEAN.replace("billing.example", "'*.example").replace(".org", ".org'"), "is not one exact"),
                arguments(CLEAN.replace("billing.example", "CN=billing.example"), "begins with its type"),
                arguments(CLEAN.replace("[billing]", "a, b"), "line 4: the user 'a, b' is not one exact name"),
                arguments(
                        CLEAN.replace("sessions", "session"),
                        "line 5: unknown limit 'session'. Did you mean sessions?"),
                arguments(CLEAN.replace("200", "0"), "line 5: sessions must be a whole number from 1"),
                arguments(CLEAN.replace("200", "0200"), "line 5: sessions must be"),
                arguments(CLEAN.replace("200", "2KiB"), "line 5: sessions must be"),
                arguments(CLEAN.replace("200", "2,000"), "line 5: unknown limit '000'"),
                arguments(CLEAN.replace("16MiB", "16M"), "line 5: record-bytes must be a size"),
                arguments(CLEAN.replace(HASH, "${HASH}"), "line 2: not YAML. Claviger does not expand a placeholder"),
                arguments(CLEAN.replace(HASH, "'$(HASH)'"), "or as a placeholder"),
                arguments(CLEAN.replace(HASH, "{{ hash }}"), "or as a placeholder"),
                arguments(CLEAN.replace("16MiB", "17179869184GiB"), "line 5: record-bytes must be a size"),
                arguments(CLEAN.replace("other", "\"a: b\""), "line 9: invalid identity 'a: b'"),
                arguments(CLEAN.replace("other", "\"a\\nb\""), "line 9: invalid identity 'a\\x0ab'"),
                arguments(CLEAN.replace("other", "'@a'"), "line 9: invalid identity"),
                arguments(CLEAN.replace("other", "a".repeat(65)), "line 9: invalid identity"),
                arguments(CLEAN.replace("  allow: {", "allow: {"), "line 9: 'other' has no value"),
                arguments(CLEAN.replace("  users", "\tusers"), "line 4: not YAML. Replace the tabs"),
                arguments(CLEAN.replace("write]", "write"), "from line 7 on"),
                arguments(CLEAN.replace("other:", "---\nother:"), "line 10: a second YAML document"),
                arguments(CLEAN.replace("billing:", "billing: &b") + "  <<: *b", "line 11: merging with <<"),
                arguments(CLEAN.replace("billing:", "billing: &b") + "copy: *b", "this password is also in line 2"),
                arguments(CLEAN + "\0\0\0", "line 11: YAML does not allow the character U+0000"),
                arguments("a: &a {allow: *a}", "line 1: expected patterns"),
                arguments("- billing", "line 1: expected the name of an identity"),
                arguments("[".repeat(20_000), "access file access.yaml: "),
                arguments("", "is empty"),
                arguments("# none yet\n---\n", "is empty"),
                arguments(lines(1_001, "t#: {}\n"), "line 1001: more than 1000 identities"),
                arguments("a:\n allow:\n" + lines(101, "  p#: lock\n"), "line 103: more than 100 patterns"));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("badFiles")
    void aBadFileIsRefusedWithItsLine(String text, String message) {
        for (String form : List.of(text, text.replace("\n", "\r\n"))) {
            assertThatThrownBy(() -> parse(form))
                    .isInstanceOf(BadSecurityFileException.class)
                    .hasMessageStartingWith("access file access.yaml: ")
                    .hasMessageContaining(message)
                    .hasMessageNotContainingAny("hunter2", "\n");
        }
    }

    @Test
    void aFileAtItsLimitsIsRead() throws Exception {
        String text = "first:\n allow: &all\n" + lines(100, "  p#: lock\n") + lines(999, "t#: {allow: *all}\n");
        assertThat(parse(text).byName("t998").orElseThrow().may(AccessRole.LOCK, "p99"))
                .isTrue();
    }

    @Test
    void certificatesNeedAServerThatVerifiesThem() {
        assertThatThrownBy(() -> AccessRules.parse(FILE, CLEAN.getBytes(UTF_8), false))
                .hasMessageContainingAll("line 3", "--client-ca");
    }
}
