package io.claviger.cli.command;

import io.claviger.cli.process.InstallLocation;
import io.claviger.wire.Version;
import java.io.File;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;

/**
 * Loads the {@link DynamoClientProvider}, also if the class path lacks the AWS SDK.
 *
 * <p>Each search for a service opens all jars of the class path: for a host name, for TLS, and in the JDBC driver. So the launcher
 * gives everyday commands the short class path of {@code claviger-commands.jar}, unless it sees the URL of a table. It can miss such
 * a URL, because it does not parse files of options. Then this class loader adds the SDK, and defines the classes that use it.
 */
final class TableLibraryLoader extends URLClassLoader {
    private static final String IMPLEMENTATION = "io.claviger.cli.command.DynamoLibrary";
    private static final String PART_OF_THE_SDK = "software.amazon.awssdk.core.SdkClient";

    /** Loaded at the first use of this class. */
    static final DynamoClientProvider LIBRARY = load();

    private TableLibraryLoader(File jar) throws MalformedURLException {
        super(new URL[] {jar.toURI().toURL()}, DynamoClientProvider.class.getClassLoader());
    }

    private static DynamoClientProvider load() {
        try {
            ClassLoader loader = DynamoClientProvider.class.getClassLoader();
            if (!hasSdk(loader)) {
                // The manifest of this jar names all others.
                loader = new TableLibraryLoader(
                        new File(InstallLocation.lib(), "claviger-cli-" + Version.number() + ".jar"));
                Thread.currentThread().setContextClassLoader(loader);
            }
            return loader.loadClass(IMPLEMENTATION)
                    .asSubclass(DynamoClientProvider.class)
                    .getConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException | MalformedURLException e) {
            throw new IllegalStateException(
                    "cannot load the AWS SDK from " + InstallLocation.lib() + ". Install Claviger again", e);
        }
    }

    private static boolean hasSdk(ClassLoader loader) {
        try {
            loader.loadClass(PART_OF_THE_SDK);
            return true;
        } catch (ClassNotFoundException missing) {
            return false;
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith(IMPLEMENTATION) && !name.startsWith("io.claviger.dynamodb.")) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : findClass(name);
        }
    }
}
