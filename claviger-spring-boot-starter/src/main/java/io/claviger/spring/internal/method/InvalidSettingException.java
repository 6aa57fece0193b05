package io.claviger.spring.internal.method;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** A mistake in the settings of the locks, found when the application starts. */
public final class InvalidSettingException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String remedy;

    /**
     * Creates the exception.
     *
     * @param problem the location of the mistake, and its description
     * @param remedy what to do
     */
    public InvalidSettingException(String problem, String remedy) {
        super(problem);
        this.remedy = remedy;
    }

    /** Lets Spring Boot print the problem and its remedy instead of a stack trace. */
    static final class Analyzer extends AbstractFailureAnalyzer<InvalidSettingException> {
        @Override
        protected FailureAnalysis analyze(Throwable root, InvalidSettingException mistake) {
            return new FailureAnalysis(mistake.getMessage(), mistake.remedy, mistake);
        }
    }
}
