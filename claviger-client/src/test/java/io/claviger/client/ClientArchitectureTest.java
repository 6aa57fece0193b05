package io.claviger.client;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Checks that no class of the client knows the class that owns it. */
class ClientArchitectureTest {
    /** The classes that count as a part of another one. */
    private static final Map<String, String> PART_OF = Map.of("RemoteUri", "RemoteConfig");

    @Test
    void classesDependOnEachOtherInOneDirection() {
        slices().assignedFrom(new ByFile())
                .should()
                .beFreeOfCycles()
                .check(new ClassFileImporter()
                        .importUrl(RemoteConfig.class
                                .getProtectionDomain()
                                .getCodeSource()
                                .getLocation()));
    }

    private static final class ByFile implements SliceAssignment {
        @Override
        public SliceIdentifier getIdentifierOf(JavaClass type) {
            if (!type.getPackageName().equals(RemoteConfig.class.getPackageName())) {
                return SliceIdentifier.ignore();
            }
            return type.getEnclosingClass()
                    .map(this::getIdentifierOf)
                    .orElseGet(
                            () -> SliceIdentifier.of(PART_OF.getOrDefault(type.getSimpleName(), type.getSimpleName())));
        }

        @Override
        public String getDescription() {
            return "the client's source files";
        }
    }
}
