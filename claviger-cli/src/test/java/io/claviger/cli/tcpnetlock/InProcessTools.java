package io.claviger.cli.tcpnetlock;

import io.claviger.fixtures.Program;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Runs the tools within the test's JVM. Their commands must print nothing, because they use the streams of
 * this JVM.
 */
final class InProcessTools {
    private InProcessTools() {}

    static Program.Result tnlDo(Map<String, String> environment, String... args) throws InterruptedException {
        return run(TcpnetlockDo::execute, new LinkedBlockingQueue<>(), environment, args);
    }

    static Program.Result tnlDo(BlockingQueue<TcpnetlockEvent> events, String... args) throws InterruptedException {
        return run(TcpnetlockDo::execute, events, Map.of(), args);
    }

    static Program.Result tnlClient(Map<String, String> environment, String... args) throws InterruptedException {
        return run(TcpnetlockClient::execute, new LinkedBlockingQueue<>(), environment, args);
    }

    static Program.Result tnlClient(BlockingQueue<TcpnetlockEvent> events, String... args) throws InterruptedException {
        return run(TcpnetlockClient::execute, events, Map.of(), args);
    }

    private static Program.Result run(
            TcpnetlockTool tool, BlockingQueue<TcpnetlockEvent> events, Map<String, String> environment, String... args)
            throws InterruptedException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Map<String, String> complete = new HashMap<>(environment);
        complete.putIfAbsent("PATH", System.getenv("PATH"));
        int status = tool.run(
                args,
                complete,
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                events);
        return new Program.Result(status, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }
}
