package io.claviger.client;

import io.claviger.FencingToken;
import io.claviger.Holder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lists the holders of locks, for prefix watches that must poll. Only an administrator's connection can query that, and
 * its calls block. So a thread owns such a connection, and both end when they are idle. Thread-safe.
 */
final class LockHolderLister {
    private static final long IDLE_SECONDS = 2;
    private static final ThreadLocal<@Nullable RemoteAdmin> CONNECTION = new ThreadLocal<>();

    private final Supplier<RemoteAdmin> connect;
    private final Executor thread = new ThreadPoolExecutor(
            0, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), LockHolderLister::newThread);

    LockHolderLister(Supplier<RemoteAdmin> connect) {
        this.connect = connect;
    }

    private static Thread newThread(Runnable tasks) {
        Thread created = new Thread(
                () -> {
                    try {
                        tasks.run();
                    } finally {
                        Optional.ofNullable(CONNECTION.get()).ifPresent(RemoteAdmin::close);
                    }
                },
                "claviger-listing");
        created.setDaemon(true);
        return created;
    }

    CompletableFuture<Map<String, List<Holder>>> holders(String prefix, int holderLimit) {
        return CompletableFuture.supplyAsync(() -> read(prefix, holderLimit), thread);
    }

    private Map<String, List<Holder>> read(String prefix, int holderLimit) {
        RemoteAdmin admin = Objects.requireNonNullElseGet(CONNECTION.get(), connect);
        CONNECTION.set(admin);
        Map<String, List<Holder>> found = new HashMap<>();
        String after = "";
        int holders = 0;
        RemoteAdmin.LockPage page;
        do {
            page = admin.locks(prefix, after, RemoteAdmin.MAX_PAGE);
            for (RemoteAdmin.Lock lock : page.locks()) {
                found.put(
                        lock.name(),
                        lock.holders().stream().map(LockHolderLister::holder).toList());
                holders += lock.holders().size();
                after = lock.name();
            }
        } while (page.more() && holders < holderLimit);
        return found;
    }

    private static Holder holder(RemoteAdmin.Claim grant) {
        return new Holder(new FencingToken(grant.token().orElseThrow()), grant.permits(), grant.actor(), grant.label());
    }
}
