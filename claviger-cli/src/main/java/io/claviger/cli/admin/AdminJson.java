package io.claviger.cli.admin;

import com.google.gson.JsonArray;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.LimitUsage;
import io.claviger.cli.output.LockFormatter;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.Report;
import io.claviger.client.RemoteAdmin.ServerStatus;
import io.claviger.client.RemoteAdmin.Session;
import io.claviger.engine.LimitShares;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.internal.text.SessionIdFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Creates the output of {@code --json}. Other programs rely on the names of the fields, see
 * {@code docs/reference/output.md}: add fields, but never rename them.
 */
final class AdminJson {
    private AdminJson() {}

    /** Returns a lock without its waiters. */
    static JsonObject lock(Lock lock) {
        JsonObject json = new JsonObject();
        json.addProperty("name", lock.name());
        json.addProperty(
                "kind",
                LockFormatter.isReaderWriter(lock) ? "reader-writer" : lock.capacity() == 1 ? "lock" : "semaphore");
        json.addProperty("capacity", lock.capacity());
        json.addProperty("available", lock.available());
        json.addProperty("waiting", lock.waiting());
        JsonArray holders = new JsonArray();
        lock.holders().forEach(holder -> holders.add(holder(lock, holder)));
        json.add("holders", holders);
        json.addProperty("unlisted_permits", lock.unlistedPermits());
        json.addProperty("limit", LimitUsage.of(lock).map(LimitUsage::greatest).orElse(null));
        Optional<JobAndPoolNames.ParsedName> item = JobAndPoolNames.ofItemLock(lock.name());
        json.addProperty("pool", item.map(JobAndPoolNames.ParsedName::name).orElse(null));
        json.addProperty("item", item.map(JobAndPoolNames.ParsedName::part).orElse(null));
        return json;
    }

    /** Returns a lock with its waiters. */
    static JsonObject report(Report report) {
        JsonObject json = lock(report.lock());
        json.addProperty("in_use", true);
        JsonArray waiters = new JsonArray();
        List<Claim> claims = report.lock().waiters();
        for (int i = 0; i < claims.size(); i++) {
            JsonObject waiter = new JsonObject();
            waiter.addProperty("position", i + 1);
            addClaim(waiter, report.lock(), claims.get(i));
            waiter.addProperty(
                    "waiting_seconds", JsonPrinter.seconds(claims.get(i).age()));
            waiters.add(waiter);
        }
        json.add("waiters", waiters);
        JsonArray cycle = new JsonArray();
        report.suspectedCycle().forEach(wait -> {
            JsonObject edge = new JsonObject();
            edge.addProperty("who", wait.who());
            edge.addProperty("waits_for", wait.name());
            cycle.add(edge);
        });
        json.add("suspected_cycle", cycle);
        return json;
    }

    /** Returns a lock without holders and waiters. */
    static JsonObject free(String name) {
        JsonObject json = new JsonObject();
        json.addProperty("name", name);
        json.addProperty("in_use", false);
        return json;
    }

    /** Adds the taken items to the description of a pool, each with the fields of its holder. */
    static JsonObject withItems(JsonObject pool, List<PoolItemFinder.TakenItem> items) {
        if (!items.isEmpty()) {
            JsonArray list = new JsonArray();
            items.forEach(taken -> {
                JsonObject item = holder(taken.lock(), taken.holder());
                item.addProperty("item", taken.item());
                list.add(item);
            });
            pool.add("items", list);
        }
        return pool;
    }

    /** Sets the fields of a lock or holder to null that a DynamoDB table cannot know, and returns the same object. */
    static JsonObject inTable(JsonObject json) {
        for (String unknown : List.of("waiting", "waiters", "suspected_cycle", "session", "held_seconds")) {
            if (json.has(unknown)) {
                json.add(unknown, JsonNull.INSTANCE);
            }
        }
        for (String list : List.of("holders", "items")) {
            if (json.has(list)) {
                json.getAsJsonArray(list).forEach(holder -> inTable(holder.getAsJsonObject()));
            }
        }
        return json;
    }

    static JsonObject session(Session session) {
        JsonObject json = new JsonObject();
        json.addProperty("id", SessionIdFormat.format(session.id()));
        json.addProperty("label", session.label());
        json.addProperty("kind", kind(session));
        json.addProperty("attachment", session.attachment());
        json.addProperty("age_seconds", JsonPrinter.seconds(session.age()));
        json.addProperty("ends_in_seconds", JsonPrinter.seconds(session.left().orElse(null)));
        json.addProperty("claims", session.claims());
        return json;
    }

    static JsonObject status(
            String server,
            ServerStatus status,
            Optional<String> commit,
            List<String> full,
            List<String> recordWarnings) {
        JsonObject json = new JsonObject();
        json.addProperty("server", server);
        json.addProperty("version", status.version());
        json.addProperty("commit", commit.orElse(null));
        json.addProperty("uptime_seconds", JsonPrinter.seconds(status.uptime()));
        json.addProperty("durability", status.durability());
        JsonArray fronts = new JsonArray();
        status.fronts().forEach(front -> {
            JsonObject item = new JsonObject();
            item.addProperty("name", front.name());
            item.addProperty("address", front.address());
            item.addProperty("connections", front.connections());
            fronts.add(item);
        });
        json.add("fronts", fronts);
        json.addProperty("locks", status.locks());
        json.addProperty("holders", status.holders());
        json.addProperty("waiters", status.waiters());
        json.addProperty("sessions", status.sessions());
        json.addProperty("last_index", status.lastIndex());
        json.addProperty("last_token", status.lastToken());
        json.addProperty("heap_used_bytes", status.heapUsed());
        json.addProperty("heap_max_bytes", status.heapMax());
        JsonArray resources = new JsonArray();
        full.forEach(resources::add);
        json.add("full", resources);
        JsonArray warnings = new JsonArray();
        recordWarnings.forEach(warnings::add);
        json.add("record_warnings", warnings);
        return json;
    }

    /** Returns the status of a database. It lacks the fields that describe the process of a server. */
    static JsonObject databaseStatus(String database, Optional<String> schema, ServerStatus status, boolean paused) {
        JsonObject json = status(database, status, Optional.empty(), List.of(), List.of());
        List.of(
                        "commit",
                        "fronts",
                        "last_index",
                        "last_token",
                        "heap_used_bytes",
                        "heap_max_bytes",
                        "full",
                        "record_warnings")
                .forEach(json::remove);
        json.addProperty("schema", schema.orElse(null));
        json.addProperty("paused", paused);
        return json;
    }

    static String kind(Session session) {
        return session.connectionBound() ? "connection" : "native";
    }

    private static JsonObject holder(Lock lock, Claim holder) {
        JsonObject json = new JsonObject();
        addClaim(json, lock, holder);
        json.addProperty("token", holder.token().orElse(0));
        json.addProperty("held_seconds", JsonPrinter.seconds(holder.age()));
        json.addProperty(
                "lease_left_seconds", JsonPrinter.seconds(holder.leaseLeft().orElse(null)));
        json.addProperty("revoked", holder.revoked());
        json.addProperty("parked", holder.parked());
        json.addProperty("kept", holder.kept());
        return json;
    }

    private static void addClaim(JsonObject json, Lock lock, Claim claim) {
        json.addProperty("label", claim.label());
        json.addProperty("session", claim.parked() || claim.kept() ? null : SessionIdFormat.format(claim.session()));
        json.addProperty("actor", claim.actor().orElse(null));
        json.addProperty("permits", claim.permits());
        OptionalInt limit = LimitShares.limit(claim.permits(), lock.capacity());
        json.addProperty("limit", limit.isPresent() ? limit.getAsInt() : null);
    }
}
