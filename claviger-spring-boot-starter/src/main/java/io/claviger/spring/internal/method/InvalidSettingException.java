package io.claviger.spring.internal.method;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** One or more mistakes in the settings of the locks, found when the application starts. */
public final class InvalidSettingException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private record Mistake(String problem, String remedy) {}

    private final transient List<Mistake> mistakes;

    /**
     * Creates the exception.
     *
     * @param problem the location of the mistake, and its description
     * @param remedy what to do
     */
    public InvalidSettingException(String problem, String remedy) {
        this(List.of(new Mistake(problem, remedy)));
    }

    private InvalidSettingException(List<Mistake> mistakes) {
        super(mistakes.stream().map(each -> each.problem + " " + each.remedy).collect(Collectors.joining("\n")));
        this.mistakes = mistakes;
    }

    /** Joins exceptions into one that names each mistake once. */
    public static InvalidSettingException of(List<InvalidSettingException> parts) {
        return new InvalidSettingException(parts.stream()
                .flatMap(part -> part.mistakes.stream())
                .distinct()
                .toList());
    }

    /** Lets Spring Boot print the problems and their remedies instead of a stack trace. */
    static final class Analyzer extends AbstractFailureAnalyzer<InvalidSettingException> {
        @Override
        protected FailureAnalysis analyze(Throwable root, InvalidSettingException invalid) {
            List<Mistake> all = invalid.mistakes;
            return all.size() == 1
                    ? new FailureAnalysis(all.get(0).problem, all.get(0).remedy, invalid)
                    : new FailureAnalysis(numbered(all, Mistake::problem), numbered(all, Mistake::remedy), invalid);
        }

        private static String numbered(List<Mistake> all, Function<Mistake, String> part) {
            return IntStream.range(0, all.size())
                    .mapToObj(i -> (i + 1) + ". " + part.apply(all.get(i)))
                    .collect(Collectors.joining("\n"));
        }
    }
}
