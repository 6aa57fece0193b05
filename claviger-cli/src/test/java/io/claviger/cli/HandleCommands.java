package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.Program.Result;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Runs {@code acquire}, {@code renew} and {@code release} in this process, with one server and one file. */
record HandleCommands(Map<String, String> environment, Path file) {
    static final String LOCK = "deploy";
    static final Result SILENT = new Result(0, "", "");

    HandleCommands(String url, Path file) {
        this(Map.of("CLAVIGER_URL", url), file);
    }

    HandleCommands with(String variable, Object value) {
        Map<String, String> changed = new HashMap<>(environment);
        changed.put(variable, value.toString());
        return new HandleCommands(changed, file);
    }

    /** Returns the commands of another pipeline. */
    HandleCommands other(String fileName) {
        return new HandleCommands(environment, file.resolveSibling(fileName));
    }

    /** Starts to acquire {@link #LOCK} for 30 minutes. */
    InProcessCli startAcquire(String... options) {
        return start(Stream.concat(Stream.of("acquire", "--lease=30m", "--handle=" + file, LOCK), Stream.of(options))
                .toArray(String[]::new));
    }

    Result acquire(String... options) throws Exception {
        return startAcquire(options).result();
    }

    /** Acquires the lock, and returns its token. */
    long held(String... options) throws Exception {
        return token(acquire(options));
    }

    Result renew(String lease) throws Exception {
        return start("renew", "--lease=" + lease, "--handle=" + file).result();
    }

    Result release() throws Exception {
        return start("release", "--handle=" + file).result();
    }

    InProcessCli start(String... words) {
        return InProcessCli.start(new BackendClientFactory(), environment, words);
    }

    static long token(Result result) {
        assertThat(result.status()).as(result.err()).isZero();
        assertThat(result.out()).matches("\\d+\n");
        return Long.parseLong(result.out().strip());
    }

    static void assertFails(Result result, int status, String... message) {
        assertThat(result.err()).contains(message);
        assertThat(result.status()).as(result.err()).isEqualTo(status);
        assertThat(result.out()).isEmpty();
    }
}
