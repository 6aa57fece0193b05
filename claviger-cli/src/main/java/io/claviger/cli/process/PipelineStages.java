package io.claviger.cli.process;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The stages of a shell's pipeline that follow this program. Each is a child of that shell, or for {@code > >(upload)} of this
 * program, and reads a pipe to which the previous stage writes. A shell closes the pipes of a pipeline once it has
 * started the stages, so a pipe that it still has, such as that of {@code exec > >(tee log)}, never counts.
 */
record PipelineStages(List<ProcessDescriptors> stages) {
    private static final Set<String> LOG_PROGRAMS = Set.of("logger", "mail", "mailx", "ts", "systemd-cat");

    /** These only pass text on. */
    private static final String FILTERS = "[ef]?grep|sed|[gm]?awk|cat|head|tail|cut|tr|uniq|jq";

    /** How long a process may take to end after TERM. */
    private static final Duration GRACE = Duration.ofSeconds(2);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    /**
     * Finds the stages, by scanning all processes. Returns empty if there is none, or if one is out of reach, as
     * under {@code sudo}: stopping the others would end its input.
     *
     * @param first the process that the shell has started for this program
     */
    static Optional<PipelineStages> after(ProcessDescriptors first, ProcessDescriptors shell) {
        List<ProcessDescriptors> others = new ArrayList<>(
                Stream.concat(shell.process().children(), first.process().children())
                        .map(ProcessDescriptors::new)
                        .filter(child -> !child.equals(first))
                        .toList());
        Set<String> inherited = new HashSet<>(shell.targets().values());
        inherited.addAll(first.targets().values());
        List<ProcessDescriptors> stages = new ArrayList<>();
        List<String> pipes = List.of(first.target(ProcessDescriptors.OUTPUT));
        for (var next = readerOf(pipes, others); next.isPresent(); next = readerOf(pipes, others)) {
            stages.add(next.get());
            others.remove(next.get());
            // While a subshell redirects one of its commands, it has its pipe under another descriptor.
            pipes = next.get().pipes(false).stream()
                    .filter(pipe -> !inherited.contains(pipe))
                    .toList();
        }
        boolean hasHiddenStage = !pipes.isEmpty()
                && others.stream().anyMatch(other -> other.targets().isEmpty() && other.isRunning());
        return stages.isEmpty() || hasHiddenStage ? Optional.empty() : Optional.of(new PipelineStages(stages));
    }

    private static Optional<ProcessDescriptors> readerOf(
            Collection<String> pipes, List<ProcessDescriptors> candidates) {
        return candidates.stream()
                .filter(candidate -> !Collections.disjoint(candidate.pipes(true), pipes))
                .findFirst();
    }

    /**
     * Returns whether the output becomes a log or a mail, or only passes filters and replaces no file. Then an empty
     * input is no loss. For {@code | upload | logger}, it returns false.
     */
    boolean feedsLog(ProcessDescriptors shell) {
        List<ProcessDescriptors> programs =
                stages.stream().flatMap(stage -> programsOf(stage, shell)).toList();
        return programs.stream()
                .dropWhile(stage -> !isLogProgram(stage) && isFilter(stage))
                .findFirst()
                .map(PipelineStages::isLogProgram)
                .orElseGet(() -> !replacesOwnFile(programs.getLast(), shell));
    }

    /** Returns whether a stage that is neither a filter nor a log program comes before a file that the line replaces. */
    boolean convertsIntoNewFile(ProcessDescriptors shell) {
        List<ProcessDescriptors> programs =
                stages.stream().flatMap(stage -> programsOf(stage, shell)).toList();
        return replacesOwnFile(programs.getLast(), shell)
                && !programs.getLast()
                        .target(ProcessDescriptors.OUTPUT)
                        .equals(programs.getLast().target(ProcessDescriptors.ERRORS))
                && !programs.stream()
                        .allMatch(stage -> isFilter(stage)
                                || isLogProgram(stage)
                                || stage.name().equals("tee"));
    }

    /** Errors in the same file do not make it a log, because they are those of the filter alone. */
    private static boolean replacesOwnFile(ProcessDescriptors stage, ProcessDescriptors shell) {
        return stage.isNamedFile(ProcessDescriptors.OUTPUT)
                && !stage.appends(ProcessDescriptors.OUTPUT)
                && !stage.target(ProcessDescriptors.OUTPUT).equals(shell.target(ProcessDescriptors.OUTPUT));
    }

    /** A subshell has the words of its shell, and can run a pipeline of its own. */
    private static Stream<ProcessDescriptors> programsOf(ProcessDescriptors stage, ProcessDescriptors shell) {
        List<ProcessHandle> inner =
                stage.words().equals(shell.words()) ? stage.process().children().toList() : List.of();
        return inner.size() > 1 ? inner.stream().map(ProcessDescriptors::new) : Stream.of(stage);
    }

    private static boolean isFilter(ProcessDescriptors stage) {
        return switch (stage.name()) {
            case "tee" -> stage.words().contains("-a");
            case "sort" -> stage.words().stream().noneMatch(word -> word.matches("(?s)(-[a-zA-Z]*o|--output).*"));
            default -> stage.name().matches(FILTERS);
        };
    }

    private static boolean isLogProgram(ProcessDescriptors stage) {
        List<String> words = stage.words();
        // A script that begins with "#!/usr/bin/env perl" has the name of its interpreter.
        String name = stage.name().equals("perl") && words.size() > 1
                ? words.get(1).substring(words.get(1).lastIndexOf('/') + 1)
                : stage.name();
        // systemd-cat connects its output to the journal, and then becomes cat.
        return LOG_PROGRAMS.contains(name)
                || (name.equals("cat")
                        && stage.target(ProcessDescriptors.OUTPUT).startsWith("socket:"));
    }

    /** Ends the stages, the last one first, so that none of them sees the end of its input. <b>Blocks</b> until then. */
    void stop() throws InterruptedException {
        for (int at = stages.size() - 1; at >= 0; at--) {
            Set<ProcessHandle> left = new LinkedHashSet<>(List.of(stages.get(at).process()));
            while (!left.isEmpty()) {
                ProcessHandle next = left.iterator().next();
                stop(next, left);
                left.remove(next);
            }
        }
    }

    /** Ends a script before its children, or it would go on with its next step. Adds those children to the rest. */
    private static void stop(ProcessHandle process, Set<ProcessHandle> rest) throws InterruptedException {
        ProcessDescriptors state = new ProcessDescriptors(process);
        process.descendants().forEach(rest::add);
        process.destroy();
        long killNanos = System.nanoTime() + GRACE.toNanos();
        while (state.isRunning() && System.nanoTime() - killNanos < GRACE.toNanos()) {
            Thread.sleep(POLL_INTERVAL.toMillis());
            if (System.nanoTime() - killNanos >= 0) {
                process.descendants().forEach(rest::add);
                process.destroyForcibly();
            }
        }
    }
}
