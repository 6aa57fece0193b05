package io.claviger.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.claviger.LockClient;
import io.claviger.client.RemoteConfig;
import io.claviger.dynamodb.DynamoConfig;
import io.claviger.internal.BundledProvider;
import io.claviger.postgresql.PostgresConfig;
import io.claviger.spi.LockBackendProvider;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The backends need no service files, which most fat jars lose. {@code lab/platforms/run} uses the real plug-ins. */
class FatJarTest {
    private static final String SERVICES = "META-INF/services/";
    private static final String ALL = "claviger, claviger+unix, dynamodb, jdbc, local, postgres, postgresql";

    @Test
    void allBackendsAreFoundWithoutServiceFiles() throws Exception {
        assertThat(schemesOfJarWith(LockClient.class, RemoteConfig.class, PostgresConfig.class, DynamoConfig.class))
                .isEqualTo(ALL);
    }

    @Test
    void onlyTheBackendsOfTheJarAreOffered() throws Exception {
        assertThat(schemesOfJarWith(LockClient.class, RemoteConfig.class)).isEqualTo("claviger, claviger+unix, local");
    }

    @Test
    void noArtifactHidesTheServiceFileOfAnotherBackend() throws IOException {
        assertThat(serviceFiles(LockBackendProvider.class)).isEmpty();
    }

    @Test
    void eachProviderIsListedForToolsThatRemoveUnusedClasses() throws Exception {
        List<String> schemes = new ArrayList<>();
        for (URL file : serviceFiles(BundledProvider.class)) {
            try (InputStream in = file.openStream()) {
                for (String name : new String(in.readAllBytes(), UTF_8).lines().toList()) {
                    schemes.add(Class.forName(name)
                            .asSubclass(LockBackendProvider.class)
                            .getConstructor()
                            .newInstance()
                            .scheme());
                }
            }
        }
        assertThat(schemes).containsExactlyInAnyOrder(ALL.split(", ", -1));
    }

    private static List<URL> serviceFiles(Class<?> type) throws IOException {
        return Collections.list(type.getClassLoader().getResources(SERVICES + type.getName()));
    }

    /** Returns the schemes that a program has, with the artifacts of some classes but without their service files. */
    private static String schemesOfJarWith(Class<?>... members) throws Exception {
        URL[] artifacts = Stream.of(members)
                .map(member -> member.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        try (URLClassLoader jar = new URLClassLoader(artifacts, ClassLoader.getPlatformClassLoader()) {
            @Override
            public Enumeration<URL> findResources(String name) throws IOException {
                return name.startsWith(SERVICES) ? Collections.emptyEnumeration() : super.findResources(name);
            }
        }) {
            var connect = jar.loadClass(LockClient.class.getName()).getMethod("connect", String.class);
            Throwable refusal = catchThrowable(() -> connect.invoke(null, "unknown:"));
            return String.valueOf(refusal.getCause()).replaceFirst(".*Schemes on the class path: ", "");
        }
    }
}
