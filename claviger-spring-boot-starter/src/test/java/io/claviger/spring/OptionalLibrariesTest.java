package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LockClient;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.sql.DataSource;
import kotlin.coroutines.Continuation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import reactor.core.publisher.Mono;

/** Runs locked methods in class loaders that lack optional libraries. */
class OptionalLibrariesTest {
    static class Futures implements Supplier<String> {
        @Locked("a")
        public CompletableFuture<String> run() {
            return CompletableFuture.completedFuture("ran");
        }

        @Override
        public String get() {
            try (ConfigurableApplicationContext context = start(Futures.class)) {
                return context.getBean(Futures.class).run().join();
            }
        }
    }

    static class Publishers implements Supplier<String> {
        @Locked("a")
        public Mono<String> run() {
            return Mono.just("ran");
        }

        @Override
        public String get() {
            try (ConfigurableApplicationContext context = start(Publishers.class)) {
                return context.getBean(Publishers.class).run().blockOptional().orElseThrow();
            }
        }
    }

    static class Suspending implements Supplier<String> {
        @Locked("a")
        public Object run(Continuation<Object> rest) {
            return "ran";
        }

        @Override
        public String get() {
            start(Suspending.class).close();
            return "started";
        }
    }

    /** Returns why an application cannot keep its locks in H2. */
    static class OnH2 implements Supplier<String> {
        @Override
        public String get() {
            StringBuilder refusal = new StringBuilder();
            new ApplicationContextRunner()
                    .withUserConfiguration(ClavigerAutoConfiguration.class)
                    .withBean(DataSource.class, () -> new DriverManagerDataSource("jdbc:h2:mem:"))
                    .run(context -> refusal.append(context.getStartupFailure()));
            return refusal.toString();
        }
    }

    static ConfigurableApplicationContext start(Class<?> bean) {
        return LockedBeans.start(LockClient.connect("local:"), bean);
    }

    @Test
    void aFutureNeedsNoOptionalLibrary() throws Exception {
        assertThat(without("reactor-|reactive-|spring-tx|kotlin", Futures.class))
                .isEqualTo("ran");
    }

    @Test
    void transactionsNeedNoJdbc() throws Exception {
        ClassLoader withoutJdbc = new ClassLoader(ClassLoader.getPlatformClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.matches("javax?\\.sql\\..*")) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClass(name, resolve);
            }
        };
        assertThat(without("spring-jdbc|kotlin", Futures.class, withoutJdbc)).isEqualTo("ran");
    }

    @Test
    void aMonoNeedsOnlyReactor() throws Exception {
        assertThat(without("spring-tx|kotlin", Publishers.class)).isEqualTo("ran");
    }

    @Test
    void aSuspendFunctionNamesTheLibrariesThatItLacks() {
        assertThatThrownBy(() -> without("kotlinx-", Suspending.class))
                .rootCause()
                .hasMessageContaining("Suspending.run is a suspend function");
    }

    @Test
    @Tag("full") // loads Spring Boot twice
    void aDatabaseNeedsOnlyItsOwnBackend() throws Exception {
        assertThat(without("claviger-mysql|mariadb", OnH2.class)).asString().contains("needs PostgreSQL");
        assertThat(without("claviger-postgresql|postgresql", OnH2.class))
                .asString()
                .contains("needs MySQL or MariaDB");
    }

    private static Object without(String jars, Class<? extends Supplier<String>> program) throws Exception {
        return without(jars, program, ClassLoader.getPlatformClassLoader());
    }

    private static Object without(String jars, Class<? extends Supplier<String>> program, ClassLoader parent)
            throws Exception {
        List<URL> path = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            File file = new File(entry);
            if (!entry.isEmpty()
                    && !entry.matches(".*/(" + jars + ")/target/.*")
                    && !file.getName()
                            .matches("(spring-integration|resilience4j|aspectj|spring-security|spring-retry|" + jars
                                    + ").*")) {
                path.add(file.toURI().toURL());
            }
        }
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader = new URLClassLoader(path.toArray(URL[]::new), parent)) {
            Thread.currentThread().setContextClassLoader(loader);
            return ((Supplier<?>) BeanUtils.instantiateClass(loader.loadClass(program.getName()))).get();
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }
}
