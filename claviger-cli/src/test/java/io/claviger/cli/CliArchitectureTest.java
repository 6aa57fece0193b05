package io.claviger.cli;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Checks that the packages of the command line depend on each other in one direction only. */
class CliArchitectureTest {
    private static final String[] SHARED = {"..cli.command", "..cli.options", "..cli.output", "..cli.process"};

    private static final JavaClasses CLI = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.claviger.cli");

    @Test
    void packagesFormNoCycle() {
        slices().matching("io.claviger.(**)").should().beFreeOfCycles().check(CLI);
    }

    @Test
    void sharedPackagesUseNoCommand() {
        noClasses()
                .that()
                .resideInAnyPackage(SHARED)
                .should()
                .dependOnClassesThat(resideInAPackage("io.claviger.cli..").and(resideOutsideOfPackages(SHARED)))
                .check(CLI);
    }
}
