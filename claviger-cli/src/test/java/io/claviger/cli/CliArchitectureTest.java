package io.claviger.cli;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Checks that the packages of the command line depend on each other in one direction only. */
class CliArchitectureTest {
    private static final String[] SHARED = {"..cli.command", "..cli.options", "..cli.output", "..cli.process"};

    private static final String[] EVERYDAY = {
        "..cli.run",
        "..cli.crontab",
        "..cli.handle",
        "..cli.once",
        "..cli.kv",
        "..cli.admin",
        "..cli.watch",
        "..cli.top"
    };

    private static final JavaClasses CLI = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.claviger.cli");

    @Test
    void packagesFormNoCycle() {
        slices().matching("io.claviger.(**)").should().beFreeOfCycles().check(CLI);
    }

    /** The launcher gives these commands only the libraries that {@code distribution.xml} names for {@code claviger-commands.jar}. */
    @Test
    void everydayCommandsNeedOnlyTheShortClassPath() {
        classes()
                .that(resideInAnyPackage(SHARED).or(resideInAnyPackage(EVERYDAY)))
                .and()
                .haveSimpleNameNotStartingWith("DynamoLibrary")
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(
                                "java..",
                                "javax..",
                                "sun..",
                                "org.jspecify..",
                                "picocli..",
                                "com.cronutils..",
                                "com.google.gson..",
                                "org.snakeyaml..")
                        .or(resideInAnyPackage(SHARED))
                        .or(resideInAnyPackage(EVERYDAY))
                        .or(resideInAPackage("io.claviger..")
                                .and(resideOutsideOfPackages(
                                        "io.claviger.cli..", "..dynamodb..", "..ldlm..", "..server.."))))
                .check(CLI);
    }

    /** Users may delete the jar of MariaDB's driver, and other backends must not load MySQL's classes. */
    @Test
    void mySqlStaysWithinItsOwnClasses() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAPackage("org.mariadb..")
                .check(CLI);
        noClasses()
                .that()
                .haveNameNotMatching(".*\\.(MySqlBackend|MySqlScript|MariaDbDriverLoader)")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.claviger.mysql")
                .check(CLI);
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
