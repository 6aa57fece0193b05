package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.fixtures.Program;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The hosts of the guides, on which a test types the commands of a page as they stand. Each host is a home directory
 * and a loopback address on this machine.
 *
 * <p>Bold text such as <b>On `lock1` and `lock2`</b> names the hosts of the blocks that follow it in its section. If
 * ", stop the server" follows, their servers are stopped. In a block with prompts, the other lines are output.
 */
final class GuideHosts {
    private static final List<String> HOSTS = List.of("lock1", "lock2", "lock3", "web1", "web2");
    private static final Pattern HOST = Pattern.compile("`((?:lock|web)\\d)`");
    private static final Pattern PLACE = Pattern.compile("\\*\\*[^*]*On (.*?)\\*\\*(, stop the server)?");
    private static final String CRON = "0 3 * * * ";
    private static final String CRON_SHELL = "SHELL=/usr/bin/";
    private static final String PROMPT = "$ ";
    private static final AtomicInteger NEXT_ADDRESS = new AtomicInteger(1);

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

    private record Server(String host, Program program) {}

    private final Path folder;
    private final Map<String, String> environment;
    private final List<Server> servers = new ArrayList<>();
    private String cronShell = "sh";

    /** Makes the hosts in a folder. All their commands get the given variables. */
    GuideHosts(Path folder, Map<String, String> variables) throws IOException {
        this.folder = folder;
        // Other programs on this machine hardly use the same addresses.
        String network = "127.77." + ProcessHandle.current().pid() % 250 + ".";
        StringBuilder names = new StringBuilder();
        for (String host : HOSTS) {
            String address = network + NEXT_ADDRESS.getAndIncrement();
            assumeFree(address);
            names.append(address).append(' ').append(host).append('\n');
            Path home = Files.createDirectory(folder.resolve(host));
            program(home.resolve("backup.sh"), "#!/bin/sh\necho $HOME >>../backups\n");
        }
        Files.writeString(folder.resolve("names"), names);
        program(folder.resolve("ssh"), SSH);
        Path programs = Path.of(System.getProperty("claviger.distribution"), "bin");
        environment = new HashMap<>(variables);
        environment.put("HOSTS", folder.toString());
        environment.put("PATH", folder + ":" + programs + ":" + System.getenv("PATH"));
        // These servers end before the second compiler pays off.
        String options = "-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=" + folder.resolve("names");
        environment.put("CLAVIGER_JAVA_OPTS", options);
        environment.put("CLAVIGER_IPC_SOCKET", "off");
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

    /** Returns a page of {@code docs}, from one text up to another. An empty {@code to} stands for the page's end. */
    static String part(String page, String from, String to) throws IOException {
        String text = Files.readString(Path.of("../docs", page));
        assertThat(text).as(page).contains(from);
        String rest = text.substring(text.indexOf(from));
        assertThat(rest).as(page).contains(to);
        return to.isEmpty() ? rest : rest.substring(0, rest.indexOf(to));
    }

    /** Types the commands of a text, each on the hosts that the text names before. Each must succeed. */
    void type(String text) throws Exception {
        List<String> hosts = List.of();
        List<String> block = new ArrayList<>();
        boolean inBlock = false;
        for (String line : text.lines().toList()) {
            Matcher place = PLACE.matcher(line);
            if (line.startsWith("```")) {
                for (String command : commands(block)) {
                    type(command, hosts);
                }
                block.clear();
                inBlock = !inBlock;
            } else if (inBlock) {
                block.add(line);
            } else if (line.startsWith("#")) {
                hosts = List.of();
            } else if (place.find()) {
                hosts = HOST.matcher(place.group(1))
                        .results()
                        .map(host -> host.group(1))
                        .toList();
                if (place.group(2) != null) {
                    stop(hosts);
                }
            }
        }
    }

    private static List<String> commands(List<String> block) {
        List<String> prompted = block.stream()
                .filter(line -> line.startsWith(PROMPT))
                .map(line -> line.substring(PROMPT.length()))
                .toList();
        return prompted.isEmpty() ? block : prompted;
    }

    private void type(String line, List<String> hosts) throws Exception {
        assertThat(hosts).as("the hosts of: " + line).isNotEmpty();
        if (line.startsWith("claviger serve")) {
            for (String host : hosts) {
                servers.add(new Server(host, start(host, line)));
            }
            return;
        }
        if (line.startsWith(CRON_SHELL)) {
            cronShell = line.substring(CRON_SHELL.length());
            return;
        }
        boolean isCron = line.startsWith(CRON);
        String command = isCron ? asCronRuns(line) : line;
        if (isCron || command.startsWith("claviger")) {
            awaitServers();
        }
        if (command.equals("claviger cluster status")) {
            awaitCluster(hosts.get(0));
        }
        List<Program> programs = new ArrayList<>();
        for (String host : hosts) {
            programs.add(start(host, command));
        }
        List<Program.Result> results = new ArrayList<>();
        for (Program program : programs) {
            results.add(program.await());
        }
        assertThat(results).as(line).allMatch(result -> result.status() == 0);
        if (isCron) {
            // Cron would mail any output.
            assertThat(results).containsOnly(new Program.Result(0, "", ""));
        }
    }

    private String asCronRuns(String line) throws IOException {
        Path crontab = Files.writeString(folder.resolve("crontab"), line + "\n");
        String quoted = line.substring(CRON.length()).strip().replace("'", "'\\''");
        return "CLAVIGER_CRONTAB='" + crontab + "' " + cronShell + " -c '" + quoted + "'";
    }

    /** Runs a command of the test on a host, when the servers are ready. It must succeed. Returns its output. */
    String run(String host, String command) throws Exception {
        awaitServers();
        Program.Result result = start(host, command).await();
        assertThat(result.status()).as(command + ": " + result).isZero();
        return result.out();
    }

    /** Waits until one node leads and two follow. */
    void awaitCluster(String host) throws Exception {
        awaitServers();
        await("two followers")
                .atMost(Program.TIMEOUT)
                .until(
                        () -> start(host, "claviger cluster status").await().out(),
                        status -> status.split("follows", -1).length >= 3);
    }

    private void awaitServers() throws InterruptedException {
        for (Server server : servers) {
            server.program().awaitOut("ready");
        }
    }

    private void stop(List<String> hosts) throws Exception {
        for (Server server : servers) {
            if (hosts.contains(server.host())) {
                server.program().terminate();
            }
        }
        servers.removeIf(server -> hosts.contains(server.host()));
    }

    private Program start(String host, String line) throws IOException {
        return CliPrograms.start(environment, List.of(folder.resolve("ssh").toString(), host, line));
    }

    /** Stops all servers. */
    void stop() throws Exception {
        stop(HOSTS);
    }
}
