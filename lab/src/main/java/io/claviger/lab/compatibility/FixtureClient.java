package io.claviger.lab.compatibility;

import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.dynamodb.Lynk;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Calls the Java API for the scripts that write and check stored data. Each line of the input is a call, and each line
 * of the output is its result. The scripts compile this file with the jars of the distribution that they run.
 */
public final class FixtureClient {
    private static final PrintStream OUT = new PrintStream(System.out, true, StandardCharsets.UTF_8);

    private final Map<String, Lease> leases = new HashMap<>();
    private Optional<LockClient> connected = Optional.empty();

    private FixtureClient() {}

    /** Handles calls until the input ends. */
    public static void main(String[] args) throws Exception {
        FixtureClient calls = new FixtureClient();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            try {
                List<?> result = calls.call(line.split("\t", -1));
                OUT.println("ok" + result.stream().map(word -> "\t" + word).reduce("", String::concat));
            } catch (Exception failed) {
                OUT.println("failed\t" + failed.toString().replace('\n', ' '));
            }
        }
        // Ends like a crash, so that the locks stay held.
        Runtime.getRuntime().halt(0);
    }

    private List<?> call(String[] a) throws Exception {
        switch (a[0]) {
            case "connect" -> connected = Optional.of(LockClient.connect(a[1]));
            case "close" -> client().close();
            case "release" -> giveUp(a[1]).release();
            case "renew" -> Objects.requireNonNull(leases.get(a[1]), a[1]).renew();
            case "delete" -> client().keyValues().delete(a[1]);
            case "queue" -> lock(a).acquireAsync();
            case "fill" -> fill(a[1], Integer.parseInt(a[2]));
            case "count" -> count(a[1], a[2]);
            default -> {
                return query(a);
            }
        }
        return List.of();
    }

    private List<?> query(String[] a) throws Exception {
        return switch (a[0]) {
            case "put" ->
                List.of(client().keyValues()
                        .put(a[1], value(a[2], a[3]), timeToLive(a[4]))
                        .version());
            case "records" -> records();
            case "try" -> granted(lock(a).tryAcquire());
            case "wait" -> granted(lock(a).acquire(Duration.ofSeconds(30)));
            case "hand-off" -> List.of(giveUp(a[1]).handOff(seconds(a[2])));
            case "adopt" -> granted(Optional.of(client().adopt(a[1])));
            case "holders" ->
                client().holders(a[1]).stream()
                        .map(h -> h.token().value() + " " + h.permits() + " "
                                + h.actor().orElse("-") + " " + h.label())
                        .toList();
            case "serialize" -> {
                Lynk.Lock lock = Lynk.over(client()).createLockWithoutRefresh(a[1]);
                lock.acquire(seconds(a[2]));
                yield List.of(lock.lease().token().value(), lock.serialize());
            }
            case "deserialize" ->
                granted(Optional.of(Lynk.over(client()).deserializeLock(a[1]).lease()));
            default -> throw new IllegalArgumentException("unknown call " + a[0]);
        };
    }

    private LockClient client() {
        return connected.orElseThrow(() -> new IllegalStateException("the first call must be connect"));
    }

    private Lease giveUp(String name) {
        return Objects.requireNonNull(leases.remove(name), () -> "this client does not hold " + name);
    }

    /** The words are: name, kind, lease, minimum time, actor. The kind is lock, reader, or PERMITS/CAPACITY. */
    private DistributedLock lock(String[] a) {
        LockOptions options = a[3].equals("0") ? LockOptions.DEFAULT : LockOptions.manualLease(seconds(a[3]));
        options = a[4].equals("0") ? options : options.withAtLeast(seconds(a[4]));
        options = a[5].isEmpty() ? options : options.withActor(a[5]);
        String[] share = a[2].split("/", -1);
        return switch (a[2]) {
            case "lock" -> client().lock(a[1], options);
            case "reader" -> client().readWriteLock(a[1], options).readLock();
            default ->
                client().semaphore(a[1], Integer.parseInt(share[1]), options).permits(Integer.parseInt(share[0]));
        };
    }

    private List<?> granted(Optional<Lease> granted) {
        granted.ifPresent(lease -> leases.put(lease.name(), lease));
        return granted.map(lease -> List.of(lease.token().value(), lease.key())).orElse(List.of());
    }

    /** Returns five words for each record. */
    private List<?> records() {
        List<Object> words = new ArrayList<>();
        for (Entry entry : client().keyValues().entries("")) {
            words.addAll(List.of(
                    entry.key(),
                    entry.value().form(),
                    Base64.getEncoder().encodeToString(entry.value().asBytes()),
                    entry.version(),
                    entry.timeLeft().map(Duration::toSeconds).orElse(0L)));
        }
        return words;
    }

    /** Makes the log longer by some MiB, with data that compresses well. */
    private void fill(String key, int mebibytes) {
        KeyValueStore store = client().keyValues();
        for (int i = 0; i < 4 * mebibytes; i++) {
            store.put(key, Value.bytes(new byte[256 * 1024]));
        }
        store.delete(key);
    }

    /** Counts under a lock until the end of the process. Prints each confirmed token and number. */
    private void count(String name, String key) {
        CompletableFuture.runAsync(() -> {
            for (long number = 1; ; number++) {
                try (Lease lease = client().lock(name).acquire()) {
                    OUT.println("token\t" + lease.token().value());
                    client().keyValues().ifHolding(lease).put(key, Value.text(Long.toString(number)));
                    OUT.println("number\t" + number);
                } catch (InterruptedException stopped) {
                    return;
                }
            }
        });
    }

    private static Value value(String form, String base64) {
        byte[] bytes = Base64.getDecoder().decode(base64);
        String text = new String(bytes, StandardCharsets.UTF_8);
        return form.equals("BYTES") ? Value.bytes(bytes) : form.equals("TEXT") ? Value.text(text) : Value.json(text);
    }

    private static PutOptions timeToLive(String seconds) {
        return seconds.equals("0") ? PutOptions.DEFAULT : PutOptions.timeToLive(seconds(seconds));
    }

    private static Duration seconds(String number) {
        return Duration.ofSeconds(Long.parseLong(number));
    }
}
