package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Types the commands of {@code docs/three-hosts.md} as they stand. Each host is a home directory and a loopback address
 * on this machine.
 */
class ThreeHostsE2eTest {
    private static final List<String> HOSTS = List.of("lock1", "lock2", "lock3", "web1", "web2");
    private static final String SECOND_PART = "## Three servers";
    private static final Pattern HOST = Pattern.compile("`((?:lock|web)\\d)`");
    private static final Pattern PLACE = Pattern.compile("\\*\\*[^*]*On (.*?)\\*\\*");
    private static final String CRON = "0 3 * * *";

    /** Runs a command on one of the hosts. */
    private static final String SSH = """
            #!/bin/sh
            host=$1
            shift
            HOME=$HOSTS/$host
            CLAVIGER_LISTEN=$(sed -n "s/ $host\\$//p" "$HOSTS/names")
            export HOME CLAVIGER_LISTEN XDG_STATE_HOME="$HOME/.local/state"
            cd "$HOME" && exec bash -c "$*"
            """;

    @TempDir
    private Path folder;

    private final List<Program> servers = new ArrayList<>();

    @BeforeEach
    void makeHosts() throws Exception {
        // Other programs on this machine hardly use the same addresses.
        String network = "127.77." + ProcessHandle.current().pid() % 250 + ".";
        StringBuilder names = new StringBuilder();
        for (String host : HOSTS) {
            String address = network + (HOSTS.indexOf(host) + 1);
            assumeFree(address);
            names.append(address).append(' ').append(host).append('\n');
            Path home = Files.createDirectory(folder.resolve(host));
            program(home.resolve("backup.sh"), "#!/bin/sh\necho $HOME >>../backups\n");
        }
        Files.writeString(folder.resolve("names"), names);
        program(folder.resolve("ssh"), SSH);
    }

    private static void assumeFree(String address) {
        try (ServerSocket socket = new ServerSocket(7654, 1, InetAddress.getByName(address))) {
            assumeTrue(socket.isBound());
        } catch (IOException taken) {
            assumeTrue(false, "port 7654 of " + address + " cannot be used: " + taken.getMessage());
        }
    }

    private static void program(Path file, String text) throws IOException {
        Files.writeString(file, text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @AfterEach
    void stopServers() throws Exception {
        for (Program server : servers) {
            server.terminate();
        }
        servers.clear();
    }

    @Test
    @Timeout(180)
    @Tag("full")
    void fiveCommandsRunAJobOnThreeHosts_andThreeServersFormACluster() throws Exception {
        String page = Files.readString(Path.of("../docs/three-hosts.md"));
        type(page.substring(0, page.indexOf(SECOND_PART)));
        assertThat(Files.readAllLines(folder.resolve("backups"))).hasSize(3 + 1);
        assertThat(folder.resolve("web1/.config/claviger")).isDirectoryNotContaining("glob:**server*");
        stopServers();
        int ready = page.indexOf("The cluster is ready when");
        type(page.substring(page.indexOf(SECOND_PART), ready));
        String status = "";
        while (status.split("follows", -1).length < 3) {
            status = on("lock3", "claviger cluster status").await().out();
        }
        assertThat(status).contains("a     lock1:7660", "b     lock2:7660", "c     lock3:7660", "leads");
        type(page.substring(ready));
    }

    /** Types the commands of a text, each on the hosts that the text names before. */
    private void type(String text) throws Exception {
        List<String> hosts = List.of();
        String block = "";
        for (String line : text.lines().toList()) {
            Matcher place = PLACE.matcher(line);
            if (line.startsWith("```")) {
                block = block.isEmpty() ? line : "";
            } else if (block.equals("```")) {
                type(line, hosts);
            } else if (place.find()) {
                hosts = HOST.matcher(place.group(1))
                        .results()
                        .map(host -> host.group(1))
                        .toList();
            }
        }
    }

    private void type(String line, List<String> hosts) throws Exception {
        assertThat(hosts).as(line).isNotEmpty();
        if (line.startsWith("claviger serve")) {
            servers.add(on(hosts.get(0), line));
            return;
        }
        if (line.startsWith("claviger") || line.startsWith(CRON)) {
            for (Program server : servers) {
                server.awaitOut("ready");
            }
        }
        List<Program> programs = new ArrayList<>();
        for (String host : hosts) {
            programs.add(on(host, line.replace(CRON, "")));
        }
        List<Program.Result> results = new ArrayList<>();
        for (Program program : programs) {
            results.add(program.await());
        }
        assertThat(results).as(line).allMatch(result -> result.status() == 0);
        if (line.startsWith(CRON)) {
            // Cron would mail any output. The number of backups shows that only one host ran the job.
            assertThat(results).containsOnly(new Program.Result(0, "", ""));
        }
    }

    private Program on(String host, String line) throws IOException {
        String programs =
                Path.of(System.getProperty("claviger.distribution"), "bin").toString();
        return Program.start(
                Map.of(
                        "HOSTS",
                        folder.toString(),
                        "PATH",
                        folder + ":" + programs + ":" + System.getenv("PATH"),
                        "CLAVIGER_JAVA_OPTS",
                        "-Djdk.net.hosts.file=" + folder.resolve("names"),
                        "CLAVIGER_IPC_SOCKET",
                        "off"),
                List.of(folder.resolve("ssh").toString(), host, line));
    }
}
