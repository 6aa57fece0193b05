package io.claviger;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.core.domain.JavaModifier.FINAL;
import static com.tngtech.archunit.core.domain.JavaModifier.STATIC;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Checks the layers of core. */
class CoreArchitectureTest {
    private static final String HOLDS = "io.claviger.internal.holds";
    private static final JavaClasses CORE = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.claviger");

    @Test
    void theLowestPackagesNeedNothingOfTheApi() {
        String[] lowest = {
            "io.claviger.engine",
            "io.claviger.internal.failure",
            "io.claviger.internal.text",
            "io.claviger.tls",
            "io.claviger.wire"
        };
        noClasses()
                .that(resideInAnyPackage(lowest))
                .should()
                .dependOnClassesThat(resideInAPackage("io.claviger..").and(resideOutsideOfPackages(lowest)))
                .check(CORE);
    }

    @Test
    void theTableOfHoldsHasNoStaticHookAndNoFieldOfTypeObject() {
        fields().that()
                .areDeclaredInClassesThat()
                .resideInAPackage(HOLDS)
                .and()
                .haveModifier(STATIC)
                .should()
                .haveModifier(FINAL)
                .check(CORE);
        noFields()
                .that()
                .areDeclaredInClassesThat()
                .resideInAPackage(HOLDS)
                .should()
                .haveRawType(Object.class)
                .check(CORE);
        assertThat(CORE.get(ReentrantDistributedLock.class).getStaticInitializer())
                .isEmpty();
    }

    @Test
    void noCycleLeadsThroughTheTableOfHolds() {
        Map<JavaClass, Set<JavaClass>> uses = new HashMap<>();
        for (JavaClass type : CORE) {
            uses.computeIfAbsent(topLevel(type), first -> new HashSet<>())
                    .addAll(type.getDirectDependenciesFromSelf().stream()
                            .map(Dependency::getTargetClass)
                            .map(CoreArchitectureTest::topLevel)
                            .collect(toSet()));
        }
        assertThat(CORE.that(resideInAPackage(HOLDS)))
                .isNotEmpty()
                .allSatisfy(type -> assertThat(reachable(uses, type))
                        .as("the classes outside the package that are in a cycle with %s", type.getSimpleName())
                        .noneMatch(other -> !other.getPackageName().equals(HOLDS)
                                && reachable(uses, other).contains(type)));
    }

    @Test
    void nothingElseUsesTheLocalBackend() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.claviger.local")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.claviger.local")
                .check(CORE);
    }

    @Test
    void backendsDoNotUseTheTableOfHolds() {
        noClasses()
                .that()
                .resideInAnyPackage("io.claviger.spi", "io.claviger.backend", "io.claviger.local")
                .should()
                .dependOnClassesThat()
                .resideInAPackage(HOLDS)
                .check(CORE);
    }

    private static JavaClass topLevel(JavaClass type) {
        return type.getEnclosingClass().map(CoreArchitectureTest::topLevel).orElse(type);
    }

    private static Set<JavaClass> reachable(Map<JavaClass, Set<JavaClass>> uses, JavaClass start) {
        Set<JavaClass> found = new HashSet<>();
        Deque<JavaClass> next = new ArrayDeque<>(Set.of(start));
        while (!next.isEmpty()) {
            uses.getOrDefault(next.pop(), Set.of()).stream().filter(found::add).forEach(next::push);
        }
        return found;
    }
}
