package io.claviger.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import org.junit.jupiter.api.Test;

/** Tests the messages. {@code lab/platforms/run} follows them on the module path, and in runtimes that lack modules of the JDK. */
class RequiredModuleTest {
    /** Stands for a class on the module path. */
    private static final Class<?> IN_A_MODULE = String.class;

    @Test
    void modulesThatArePresentPass() {
        assertThatCode(() -> RequiredModule.check("it", getClass(), RequiredModule.SQL, RequiredModule.MANAGEMENT))
                .doesNotThrowAnyException();
    }

    @Test
    void onTheModulePathTheErrorHasTheLineForAllMissingModules() {
        assertThatIllegalStateException()
                .isThrownBy(() -> RequiredModule.check(
                        "it", IN_A_MODULE, RequiredModule.SQL, RequiredModule.GSON, RequiredModule.SLF4J))
                .withMessage("it needs modules that are missing: com.google.gson, org.slf4j. Add \"requires"
                        + " com.google.gson; requires org.slf4j;\" to module-info.java, or start java with --add-modules"
                        + " com.google.gson,org.slf4j. The module path must have com.google.code.gson:gson,"
                        + " org.slf4j:slf4j-api");
    }

    @Test
    void onTheClassPathTheErrorNamesTheArtifact() {
        assertThatIllegalStateException()
                .isThrownBy(() -> RequiredModule.check("it", getClass(), RequiredModule.POSTGRESQL_DRIVER))
                .withMessage("it needs a module that is missing: org.postgresql.jdbc. The class path must have"
                        + " org.postgresql:postgresql");
    }

    @Test
    void onlyAClassOfAMissingModuleIsExplained() {
        Throwable ofGson = new RuntimeException(new NoClassDefFoundError("com/google/gson/JsonParser"));
        assertThat(RequiredModule.explain("it", IN_A_MODULE, ofGson).orElseThrow())
                .contains("requires com.google.gson;");
        assertThat(RequiredModule.explain("it", IN_A_MODULE, new NoClassDefFoundError("java/sql/Typo")))
                .isEmpty();
        assertThat(RequiredModule.explain("it", IN_A_MODULE, new NoClassDefFoundError()))
                .isEmpty();
    }
}
