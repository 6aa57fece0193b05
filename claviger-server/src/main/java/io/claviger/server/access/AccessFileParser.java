package io.claviger.server.access;

import io.claviger.internal.text.StrayCharacters;
import io.claviger.internal.text.TypoSuggester;
import io.claviger.server.access.AccessYamlReader.ListItem;
import io.claviger.server.access.AccessYamlReader.MappingEntry;
import io.claviger.server.access.Identity.Credentials;
import io.claviger.server.access.Identity.Limits;
import io.claviger.tls.BadSecurityFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/** Translates the YAML of an access file into identities, and refuses everything else. Reads one file. */
final class AccessFileParser {
    private static final Pattern HASH = Pattern.compile(AccessRules.HASH_PREFIX + "[0-9a-f]{64}");
    private static final String EMPTY_PASSWORD = AccessRules.hash("");
    private static final List<String> FIELDS = List.of("passwords", "certificates", "users", "limits", "allow");

    private final AccessYamlReader yaml;
    private final boolean clientCa;

    /** The line of each credential so far, by its kind and its value. */
    private final Map<List<String>, Integer> credentialLines = new HashMap<>();

    AccessFileParser(AccessYamlReader yaml, boolean clientCa) {
        this.yaml = yaml;
        this.clientCa = clientCa;
    }

    List<Identity> identities(byte[] content) throws BadSecurityFileException {
        // A file that is being overwritten is empty for a moment, so that must not mean that all clients are refused.
        Node root = yaml.root(yaml.text(content))
                .orElseThrow(() -> yaml.error(
                        0, "is empty. Add an identity with: claviger access add. For no identities, write {}"));
        List<Identity> identities = new ArrayList<>();
        for (MappingEntry entry : yaml.entries(root, "identity", "expected the name of an identity and a colon")) {
            if (identities.size() == AccessRules.MAX_IDENTITIES) {
                throw yaml.error(entry.line(), "more than " + AccessRules.MAX_IDENTITIES + " identities. Remove some");
            }
            identities.add(identity(entry));
        }
        return identities;
    }

    private Identity identity(MappingEntry entry) throws BadSecurityFileException {
        String name = withLineNumber(entry.line(), () -> Identity.checkName(entry.key()));
        List<String> passwords = List.of();
        List<String> certificates = List.of();
        List<String> users = List.of();
        List<Permission> permissions = List.of();
        Limits limits = Limits.NONE;
        String fields = String.join(", ", FIELDS);
        String expected = "expected the fields of the identity " + name + ", indented. The fields are " + fields;
        for (MappingEntry field : yaml.entries(yaml.value(entry), "field", expected)) {
            switch (field.key()) {
                case "passwords" -> passwords = passwords(field);
                case "certificates" -> certificates = certificates(field);
                case "users" -> users = names(field, "user");
                case "limits" -> limits = limits(field);
                case "allow" -> permissions = permissions(field);
                default ->
                    throw yaml.error(
                            field.line(),
                            "unknown field " + StrayCharacters.quoted(field.key()) + "."
                                    + TypoSuggester.didYouMean(FIELDS, field.key()) + " The fields are " + fields);
            }
        }
        return new Identity(name, new Credentials(passwords, certificates, users), permissions, limits);
    }

    private List<String> passwords(MappingEntry field) throws BadSecurityFileException {
        String expected = "a password must be written as sha256: and 64 hexadecimal digits, never in clear text"
                + " or as a placeholder."
                + " Create one with: claviger access add";
        List<String> hashes = new ArrayList<>();
        for (ListItem item : yaml.items(field, expected)) {
            String hash = StrayCharacters.trim(item.text()).toLowerCase(Locale.ROOT);
            if (!HASH.matcher(hash).matches()) {
                throw yaml.error(item.line(), expected);
            }
            if (hash.equals(EMPTY_PASSWORD)) {
                throw yaml.error(
                        item.line(), "this is the hash of an empty password. Create one with: claviger access add");
            }
            requireNew("password", hash, field, item);
            hashes.add(hash);
        }
        return hashes;
    }

    private List<String> certificates(MappingEntry field) throws BadSecurityFileException {
        List<String> names = names(field, "certificate");
        if (!clientCa && !names.isEmpty()) {
            throw yaml.error(
                    field.line(),
                    "'certificates' needs a server that verifies them. Start it with --client-ca, or remove the field");
        }
        return names;
    }

    private List<String> names(MappingEntry field, String kind) throws BadSecurityFileException {
        List<String> names = new ArrayList<>();
        for (ListItem item : yaml.items(field, "expected a list of names, as in " + field.key() + ": [a, b]")) {
            String name = withLineNumber(item.line(), () -> Credentials.checkName(kind, item.text()));
            requireNew(kind, kind.equals("user") ? name : AccessRules.certificateKey(name), field, item);
            names.add(name);
        }
        return names;
    }

    private void requireNew(String kind, String value, MappingEntry field, ListItem item)
            throws BadSecurityFileException {
        Integer first = credentialLines.putIfAbsent(List.of(kind, value), item.line());
        if (first != null) {
            // The items of an alias have the line of its anchor.
            throw yaml.error(
                    Math.max(field.line(), item.line()),
                    "this " + kind + " is also in line " + first + ". A " + kind
                            + " belongs to one identity, so remove one of them");
        }
    }

    private List<Permission> permissions(MappingEntry field) throws BadSecurityFileException {
        String expected = "expected patterns with their roles, as in \"billing/*\": [lock, write]";
        List<Permission> permissions = new ArrayList<>();
        for (MappingEntry entry : yaml.entries(yaml.value(field), "pattern", expected)) {
            if (permissions.size() == AccessRules.MAX_PATTERNS) {
                throw yaml.error(
                        entry.line(),
                        "more than " + AccessRules.MAX_PATTERNS
                                + " patterns for one identity. Replace some by a prefix and *");
            }
            List<String> words = new ArrayList<>();
            for (ListItem item : yaml.items(entry, expected)) {
                for (String word : item.text().split(",", -1)) {
                    words.add(withLineNumber(item.line(), () -> Permission.role(word))
                            .word());
                }
            }
            permissions.add(withLineNumber(
                    entry.line(), () -> new Permission(entry.key(), Permission.roles(words), entry.line())));
        }
        return permissions;
    }

    private Limits limits(MappingEntry field) throws BadSecurityFileException {
        String expected = "expected limits, as in {sessions: 200}";
        Limits limits = Limits.NONE;
        for (MappingEntry limit : yaml.entries(yaml.value(field), "limit", expected)) {
            Limits before = limits;
            String amount = limit.value() instanceof ScalarNode scalar ? scalar.getValue() : "";
            limits = withLineNumber(limit.line(), () -> before.with(limit.key(), amount));
        }
        return limits;
    }

    /** Returns a value, and adds the line to the error if it is invalid. */
    private <T> T withLineNumber(int line, Supplier<T> value) throws BadSecurityFileException {
        try {
            return value.get();
        } catch (IllegalArgumentException invalid) {
            throw yaml.error(line, String.valueOf(invalid.getMessage()));
        }
    }
}
