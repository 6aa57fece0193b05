package io.claviger.spring;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Test;

/** Checks that the packages of the starter depend on each other in one direction only. */
class SpringArchitectureTest {
    @Test
    void aLayerUsesNothingAboveIt_exceptTheAnnotationsAndTheirExceptions() {
        JavaClasses starter = new ClassFileImporter()
                .importUrl(Locked.class.getProtectionDomain().getCodeSource().getLocation());
        String configuration = "io.claviger.spring.autoconfigure";
        noClasses()
                .that()
                .resideOutsideOfPackage(configuration)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(configuration)
                .check(starter);
        DescribedPredicate<JavaClass> above = resideInAPackage("io.claviger.spring")
                .and(DescribedPredicate.not(belongToAnyOf(
                        Locked.class,
                        LockBusyException.class,
                        Idempotent.class,
                        IdempotencyKeyReusedException.class,
                        InvalidIdempotencyKeyException.class)));
        for (String name : new String[] {"advice", "idempotent", "reactive", "scheduling", "method"}) {
            String layer = "io.claviger.spring.internal." + name;
            noClasses()
                    .that()
                    .resideInAPackage(layer)
                    .should()
                    .dependOnClassesThat(above)
                    .check(starter);
            above = above.or(resideInAnyPackage(layer));
        }
    }
}
