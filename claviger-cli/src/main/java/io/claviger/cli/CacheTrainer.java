package io.claviger.cli;

import io.claviger.ClavigerException;
import io.claviger.cli.output.LibraryLogSilencer;
import io.claviger.postgresql.PostgresConfig;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Calendar;
import java.util.Collections;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Runs the everyday commands, for an ahead-of-time cache that {@code lib/make-archive} records. Java links only the
 * lambdas that such a run has reached, and generates a class for each other one at every start.
 */
final class CacheTrainer {
    /**
     * The system property that only {@code lib/make-archive} sets. For the cache of PostgreSQL, it has a URL at which no
     * database responds. Otherwise it is empty.
     */
    static final String PROPERTY = "claviger.training.database";

    /** {@code run} is missing, because the supervisor starts only one command. It follows as the program itself. */
    private static final List<String> COMMANDS = List.of(
            "kv put archive value",
            "kv get archive",
            "acquire --lease 1m --handle archive.lock handled",
            "ls",
            "release --handle archive.lock",
            "once check checked");

    private CacheTrainer() {}

    static void run(String database) {
        for (String command : COMMANDS) {
            int status = ClavigerCommand.run((command + " --connect-timeout 1m").split(" "));
            if (status != 0) {
                throw new IllegalStateException("'claviger " + command + "' has ended with status " + status);
            }
        }
        if (!database.isEmpty()) {
            loadClassesOfPostgres(database);
        }
    }

    /** An installation has no database to learn them from. */
    private static void loadClassesOfPostgres(String url) {
        LibraryLogSilencer.install();
        try {
            PostgresConfig.of(url).toBuilder()
                    .lazy(false)
                    .connectTimeout(Duration.ofSeconds(2))
                    .build()
                    .connect()
                    .close();
        } catch (ClavigerException expected) {
            // The attempt has run the code up to the login.
        }
        try {
            loadJarOf(PostgresConfig.class);
            loadJarOf(Class.forName("org.postgresql.Driver"));
        } catch (IOException | URISyntaxException | ClassNotFoundException e) {
            throw new IllegalStateException("cannot read the jars for PostgreSQL", e);
        }
        // The driver uses these parts of the JDK.
        var unusedCalendar = Calendar.getInstance();
        var unusedMemory = ManagementFactory.getMemoryMXBean();
    }

    private static void loadJarOf(Class<?> member) throws IOException, URISyntaxException, ClassNotFoundException {
        File file = new File(
                member.getProtectionDomain().getCodeSource().getLocation().toURI());
        try (ZipFile jar = new ZipFile(file)) {
            for (ZipEntry entry : Collections.list(jar.entries())) {
                String name = entry.getName();
                try {
                    if (name.endsWith(".class") && !name.contains("-")) {
                        Class.forName(name.replace(".class", "").replace('/', '.'), false, member.getClassLoader());
                    }
                } catch (NoClassDefFoundError optional) {
                    // The driver has classes for OSGi and Windows.
                }
            }
        }
    }
}
