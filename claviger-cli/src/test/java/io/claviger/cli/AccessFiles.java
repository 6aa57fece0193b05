package io.claviger.cli;

import io.claviger.fixtures.server.Identities;
import io.claviger.server.access.AccessRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Writes access files. */
final class AccessFiles {
    private AccessFiles() {}

    /** Writes a file with the administrator {@code ops}, and with {@code billing}, which has these fields. */
    static Path write(Path file, String fieldsOfBilling) throws IOException {
        return Files.writeString(file, entry("billing", fieldsOfBilling) + entry("ops", "allow: {'*': [admin]}"));
    }

    private static String entry(String name, String fields) {
        return name + ": {passwords: ['" + AccessRules.hash(Identities.password(name)) + "'], " + fields + "}\n";
    }
}
