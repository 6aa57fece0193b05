package io.claviger.cli;

import io.claviger.cli.output.ProgramName;
import io.claviger.cli.process.ProcessReaper;
import io.claviger.fixtures.Program;
import io.claviger.wire.Version;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The command lines and the environment with which tests start our programs. Each of them ends with its test. */
public final class CliPrograms {
    /** With one of these, a command explains its wait. */
    private static final String PIPELINE_VARIABLES = "CI|JENKINS_URL|TF_BUILD|TEAMCITY_VERSION";

    private CliPrograms() {}

    /** Starts {@link Main} under a program name. */
    static Program start(String name, Map<String, String> environment, String... args) {
        return start(environment, command(name, args));
    }

    static Program start(Map<String, String> environment, List<String> command) {
        return isolated(command).environment(environment).start();
    }

    /** Prepares any command without the settings of the user. Servers keep their state in memory. */
    static Program.Builder isolated(List<String> command) {
        return Program.of(command)
                .withoutVariables("(CLAVIGER|TCPNETLOCK|LDLM)_.*|" + PIPELINE_VARIABLES)
                .environment(ProcessReaper.mark())
                .environment(Map.of("HOME", "/none"))
                // Otherwise, all servers would use the same directory of the user.
                .environment(command.contains("serve") ? Map.of("CLAVIGER_VOLATILE", "true") : Map.of());
    }

    public static Program startInteractive(Path directory, Class<?> tool, String... args) {
        return startInteractive(directory, command(tool, args));
    }

    /** Starts a command as a user does: its input stays open, and a job that outlives it can still print. */
    public static Program startInteractive(Path directory, List<String> command) {
        return Program.of(command)
                .withoutVariables(PIPELINE_VARIABLES)
                .environment(ProcessReaper.mark())
                .keepInputOpen()
                .outputIn(directory)
                .start();
    }

    /** Returns the command line that starts {@link Main} under a program name. */
    static List<String> command(String name, String... args) {
        boolean isServer = name.endsWith("server") || List.of(args).contains("serve");
        List<String> command = command(isServer ? "claviger.jsa" : "client.jsa", Main.class, args);
        command.add(1, "-D" + ProgramName.PROPERTY + "=" + name);
        return command;
    }

    /** Returns the command line that starts a tool in a separate JVM. */
    public static List<String> command(Class<?> tool, String... args) {
        return command("client.jsa", tool, args);
    }

    private static List<String> command(String archive, Class<?> tool, String... args) {
        List<String> command =
                Program.javaCommand("-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=10", "-XX:+UseSerialGC");
        command.addAll(classOptions(archive));
        command.add(tool.getName());
        command.addAll(List.of(args));
        return command;
    }

    /**
     * Returns the options that tell a JVM where the classes are. Maven runs these tests on the distribution, whose class
     * archive halves the time of a start. Without a distribution, the process uses the class path of this JVM.
     */
    private static List<String> classOptions(String archive) {
        String distribution = System.getProperty("claviger.distribution");
        if (distribution == null) {
            return List.of("-cp", System.getProperty("java.class.path"));
        }
        Path lib = Path.of(distribution, "lib");
        Path jar = lib.resolve("claviger-cli-" + Version.number() + ".jar");
        Path tests = Path.of(System.getProperty("claviger.root"), "claviger-cli", "target", "test-classes");
        return List.of(
                "-XX:SharedArchiveFile=" + lib.resolve(archive),
                "-Xlog:cds*=off",
                "-cp",
                jar + File.pathSeparator + tests);
    }
}
