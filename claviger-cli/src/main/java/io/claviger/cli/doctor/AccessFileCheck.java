package io.claviger.cli.doctor;

import io.claviger.server.access.AccessRules;
import io.claviger.server.access.Identity;
import io.claviger.server.access.Identity.Credentials;
import io.claviger.tls.BadSecurityFileException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Optional;
import java.util.Set;

/** Checks an access file: its content, who can change it, and whether the server can read it. */
final class AccessFileCheck {
    private static final String ROOT = "root";

    /** In a directory with this bit, users cannot replace the files of others. */
    private static final int STICKY = 01000;

    private final FindingsPrinter findings;
    private final Path file;

    AccessFileCheck(FindingsPrinter findings, Path file) {
        this.findings = findings;
        this.file = file;
    }

    /** @param dataDirectory a directory that belongs to the server's user; empty if none is known */
    void run(Optional<Path> dataDirectory) {
        int before = findings.faults();
        try {
            // Whether the server verifies certificates is a part of its own check.
            AccessRules rules = AccessRules.read(file, true);
            rules.identities().forEach(this::checkIdentity);
            checkWriters();
            if (dataDirectory.filter(Files::exists).isPresent()) {
                checkReader(Files.getOwner(dataDirectory.get()).getName());
            }
            if (findings.faults() == before) {
                findings.ok("The access file " + file + " is valid (identities: "
                        + rules.identities().size() + ", checksum: " + rules.checksum() + ")");
            }
        } catch (BadSecurityFileException unusable) {
            findings.unusable(unusable);
        } catch (IOException failed) {
            findings.fault("The permissions of " + file + " cannot be read: " + failed.getMessage());
        }
    }

    private void checkIdentity(Identity identity) {
        String name = identity.name();
        // This entry has the password of the server, and may be meant to allow nothing.
        if (name.equals(Identity.SHARED)) {
            return;
        }
        if (identity.credentials().equals(Credentials.NONE)) {
            findings.fault("The identity " + name + " in " + file + " has no password, certificate or user, so no"
                    + " client can use it. Remove it, or run: claviger access add " + name + " --new-password");
        }
        if (identity.permissions().isEmpty()) {
            findings.fault("The identity " + name + " in " + file + " has no role. Remove it, or run: claviger access"
                    + " add " + name + " --allow PATTERN=ROLES");
        }
    }

    private void checkWriters() throws IOException {
        Path real = file.toRealPath();
        Path directory = real.resolveSibling(".").normalize();
        if (isWritableByAll(real)) {
            findings.fault("All users of this host can change " + real + ", and so give themselves any role. Run:"
                    + " chmod o-w " + real);
        }
        if (isWritableByAll(directory) && ((int) Files.getAttribute(directory, "unix:mode") & STICKY) == 0) {
            findings.fault("All users of this host can replace " + real + ", and so give themselves any role. Run:"
                    + " chmod o-w " + directory);
        }
    }

    private static boolean isWritableByAll(Path path) throws IOException {
        return Files.getPosixFilePermissions(path).contains(PosixFilePermission.OTHERS_WRITE);
    }

    /** Root can read a file that the server cannot. The server's user may be in any group but that of root. */
    private void checkReader(String user) throws IOException {
        PosixFileAttributes attributes = Files.readAttributes(file, PosixFileAttributes.class);
        Set<PosixFilePermission> mode = attributes.permissions();
        boolean mayRead = user.equals(ROOT)
                || user.equals(attributes.owner().getName())
                || mode.contains(PosixFilePermission.OTHERS_READ)
                || (mode.contains(PosixFilePermission.GROUP_READ)
                        && !attributes.group().getName().equals(ROOT));
        if (!mayRead) {
            findings.fault("The server's user " + user + " cannot read " + file + ". Run: chown " + user + " " + file);
        }
    }
}
