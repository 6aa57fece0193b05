package io.claviger.lab.interop;

import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.FaultProxy.Direction;
import io.claviger.testkit.FaultProxy.Ending;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Gives tests in other languages the {@link FaultProxy}. It reads commands until its input ends, and responds to each
 * with the port of the proxy, when the command is in effect. {@code dropIdle} responds with its result instead.
 *
 * <p>{@code open PORT} opens a proxy to that port of loopback. The other commands are methods of the proxy, followed by
 * its port and their arguments, such as {@code delay 40123 TO_CLIENT 500}.
 */
public final class ProxyDriver {
    private final Map<Integer, FaultProxy> proxies = new HashMap<>();

    private ProxyDriver() {}

    /** Runs the commands of the standard input. */
    public static void main(String[] arguments) throws IOException {
        ProxyDriver driver = new ProxyDriver();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            System.out.println(driver.run(line.split(" ", -1)));
        }
    }

    private int run(String[] words) {
        int port = Integer.parseInt(words[1]);
        if (words[0].equals("open")) {
            FaultProxy opened = FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            proxies.put(opened.address().getPort(), opened);
            return opened.address().getPort();
        }
        FaultProxy proxy = proxies.get(port);
        if (proxy == null) {
            throw new IllegalArgumentException("no proxy has the port " + port);
        }
        switch (words[0]) {
            case "delay" -> proxy.delay(Direction.valueOf(words[2]), Duration.ofMillis(Long.parseLong(words[3])));
            case "hold" -> proxy.hold(Direction.valueOf(words[2]));
            case "dropIdle" -> {
                return proxy.dropIdle(Duration.ofMillis(Long.parseLong(words[2])));
            }
            case "cut" -> proxy.cut(Ending.RST);
            case "cutAfter" -> proxy.cutAfter(Direction.valueOf(words[2]), Long.parseLong(words[3]), Ending.RST);
            case "refuse" -> proxy.refuse();
            case "heal" -> proxy.heal();
            case "close" -> {
                proxy.close();
                proxies.remove(port);
            }
            default -> throw new IllegalArgumentException("unknown command " + words[0]);
        }
        return port;
    }
}
