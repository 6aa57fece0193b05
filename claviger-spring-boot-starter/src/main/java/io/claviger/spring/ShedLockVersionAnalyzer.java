package io.claviger.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/**
 * Explains a missing class of ShedLock. {@code claviger-shedlock} names the oldest supported {@code shedlock-core}, and Maven takes
 * that version if the artifact stands before a newer {@code shedlock-spring}. Spring Boot's BOM has no version of ShedLock.
 */
final class ShedLockVersionAnalyzer extends AbstractFailureAnalyzer<ClassNotFoundException> {
    @Override
    protected @Nullable FailureAnalysis analyze(Throwable root, ClassNotFoundException missing) {
        String name = String.valueOf(missing.getMessage());
        if (!name.startsWith("net.javacrumbs.shedlock.core.") && !name.startsWith("net.javacrumbs.shedlock.support.")) {
            return null;
        }
        return new FailureAnalysis(
                "The class " + name + " is missing: shedlock-core is older than another artifact of ShedLock.",
                "Add the dependency net.javacrumbs.shedlock:shedlock-core, with the version of shedlock-spring.",
                missing);
    }
}
