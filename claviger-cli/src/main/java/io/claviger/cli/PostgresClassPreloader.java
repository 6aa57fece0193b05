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
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Loads the classes of a client of PostgreSQL, for the ahead-of-time cache that {@code lib/make-archive} records. An
 * installation has no database to learn them from.
 */
final class PostgresClassPreloader {
    /** The system property with a URL at which no database responds. Only {@code lib/make-archive} sets it. */
    static final String PROPERTY = "claviger.training.database";

    private PostgresClassPreloader() {}

    static void run() {
        LibraryLogSilencer.install();
        try {
            PostgresConfig.of(System.getProperty(PROPERTY)).toBuilder()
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
