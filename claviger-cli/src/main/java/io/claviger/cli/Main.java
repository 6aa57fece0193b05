package io.claviger.cli;

import io.claviger.cli.command.DynamoLibrary;
import io.claviger.cli.ldlm.LdlmLockCli;
import io.claviger.cli.ldlm.LdlmServer;
import io.claviger.cli.lynk.LynkCli;
import io.claviger.cli.output.ProgramName;
import io.claviger.cli.process.Exit;
import io.claviger.cli.process.JvmNetworkProperties;
import io.claviger.cli.process.Supervisor;
import io.claviger.cli.tcpnetlock.TcpnetlockClient;
import io.claviger.cli.tcpnetlock.TcpnetlockDo;
import io.claviger.cli.tcpnetlock.TcpnetlockServer;

/**
 * Starts the programs of the distribution. The launcher passes the name that it was called by in the system property
 * {@value ProgramName#PROPERTY}. This name selects the program.
 *
 * <p>Only the classes of the selected program are loaded. Scripts call {@code tcpnetlock_do} for each command, so it
 * must start quickly, without picocli, Netty or logging. The same applies to {@code ldlm-lock}.
 */
public final class Main {
    private Main() {}

    /** Runs the selected program and ends the JVM with its exit status. */
    public static void main(String[] args) {
        Supervisor.connect(args);
        JvmNetworkProperties.apply();
        String training = System.getProperty(CacheTrainer.PROPERTY);
        if (training != null) {
            CacheTrainer.run(training);
        }
        switch (System.getProperty(ProgramName.PROPERTY, "claviger")) {
            case "tcpnetlock_do" -> {
                useServicesOfTheJdkOnly();
                TcpnetlockDo.main(args);
            }
            case "tcpnetlock_client" -> {
                useServicesOfTheJdkOnly();
                TcpnetlockClient.main(args);
            }
            case "ldlm-lock" -> LdlmLockCli.main(args);
            case "ldlm-server" -> System.exit(LdlmServer.run(args, System.getenv()));
            case "tcpnetlock_server" -> System.exit(TcpnetlockServer.run(args, System.getenv()));
            case "lynk" -> {
                DynamoLibrary.disableLogs();
                Exit.with(LynkCli.run(args));
            }
            default -> Exit.with(ClavigerCommand.run(args));
        }
    }

    /** Since Java 18, the first lookup of a host name would open every jar in search of a resolver. */
    private static void useServicesOfTheJdkOnly() {
        Thread.currentThread().setContextClassLoader(ClassLoader.getPlatformClassLoader());
    }
}
