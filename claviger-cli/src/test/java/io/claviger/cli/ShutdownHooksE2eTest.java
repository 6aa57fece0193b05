package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the end of a server beside the shutdown hook of an agent or of the flight recorder. */
@Tag("full") // starts programs in each test
class ShutdownHooksE2eTest {
    private static final String SERVE =
            "serve --volatile --text-port=0 --grpc-port=off --http-port=off --ipc-socket=off";

    /** Runs a program with a hook that needs the seconds of the property {@code hook}. */
    static final class WithHook {
        private WithHook() {}

        public static void main(String[] args) {
            Runtime.getRuntime().addShutdownHook(new Thread(WithHook::write));
            Main.main(args);
        }

        private static void write() {
            try {
                TimeUnit.SECONDS.sleep(Long.getLong("hook", 0));
                System.out.println("written");
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static Program.Result terminate(String javaOption) throws Exception {
        List<String> command = new ArrayList<>(CliPrograms.command("claviger", SERVE.split(" ", -1)));
        command.set(command.indexOf(Main.class.getName()), WithHook.class.getName());
        command.add(command.indexOf(WithHook.class.getName()), javaOption);
        try (Program server = CliPrograms.start(Map.of(), command)) {
            return server.awaitOut("ready\n").signal("TERM").await();
        }
    }

    @Test
    void aSlowHookRunsToItsEnd() throws Exception {
        Program.Result result = terminate("-Dhook=2");
        assertThat(result.status()).isZero();
        assertThat(result.out()).endsWith("written\n");
    }

    @Test
    void aHookThatHangsIsNoFailureOfTheServer() throws Exception {
        Program.Result result = terminate("-Dhook=3600");
        assertThat(result.status()).isZero();
        assertThat(result.err()).isEmpty();
    }

    @Test
    void aServerStartsInAJvmWithoutSignalHandlers() throws Exception {
        assertThat(terminate("-Xrs").status()).isEqualTo(143);
    }
}
