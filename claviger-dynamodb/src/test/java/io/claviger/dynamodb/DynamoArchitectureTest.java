package io.claviger.dynamodb;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Checks that the packages of the DynamoDB backend depend on each other in one direction only. */
class DynamoArchitectureTest {
    @Test
    void packagesFormNoCycle() {
        slices().matching("io.claviger.(**)")
                .should()
                .beFreeOfCycles()
                .check(new ClassFileImporter()
                        .withImportOption(new ImportOption.DoNotIncludeTests())
                        .importPackages("io.claviger.dynamodb"));
    }
}
