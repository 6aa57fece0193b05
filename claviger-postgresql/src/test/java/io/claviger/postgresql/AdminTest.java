package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Grants;
import io.claviger.client.RemoteAdmin.Urgency;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class AdminTest {
    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();

    @Test
    void showsAndRevokesLocks() throws Exception {
        try (LockClient holder = server.config(schema).label("holder").build().connect();
                LockClient waiter = LockClient.connect(server.jdbcUrl() + "&label=waiter&schema=" + schema);
                RemoteAdmin admin = server.config(schema).build().connectAdmin()) {
            Lease held = holder.lock("a").acquire();
            CompletableFuture<Lease> next = waiter.lock("a").acquireAsync();
            server.awaitTrue("SELECT count(*) = 2 FROM " + schema + ".locks");

            RemoteAdmin.Lock lock = admin.lock("a").orElseThrow().lock();
            assertThat(lock.available()).isZero();
            assertThat(lock.holders()).extracting(RemoteAdmin.Claim::label).containsExactly("holder");
            assertThat(lock.waiters()).extracting(RemoteAdmin.Claim::label).containsExactly("waiter");
            List<String> sessions = new ArrayList<>();
            admin.forEachSession(session -> sessions.add(session.label() + session.claims()));
            assertThat(sessions).containsExactly("holder1", "waiter1");
            RemoteAdmin.ServerStatus status = admin.status();
            assertThat(status.version()).startsWith("PostgreSQL ").endsWith("schema 3");
            assertThat(List.of(status.holders(), status.waiters())).containsExactly(1L, 1L);

            assertThat(admin.unlock("a", Grants.ofToken(held.token().value() + 1), Urgency.NOW))
                    .isZero();
            assertThat(admin.unlock("a", Grants.all(), Urgency.WHEN_SAFE)).isEqualTo(1);
            await("the loss").until(() -> !held.isValid());
            held.close();
            assertThat(next.get().token()).isGreaterThan(held.token());
        }
    }

    @Test
    void listsAnyNameInPages() throws Exception {
        List<String> names = List.of("p/\0", "p/'; DROP TABLE claim; --", "p/\\x\"(,)", "p/" + "é".repeat(65_534));
        try (LockClient client = server.config(schema).build().connect();
                RemoteAdmin admin = server.config(schema).build().connectAdmin()) {
            for (String name : names) {
                var unused = client.lock(name).acquire();
            }
            var unused = client.lock("q").acquire();

            RemoteAdmin.LockPage first = admin.locks("p/", "", 3);
            RemoteAdmin.LockPage second = admin.locks("p/", names.get(2), 3);

            assertThat(first.locks()).extracting(RemoteAdmin.Lock::name).isEqualTo(names.subList(0, 3));
            assertThat(second.locks()).extracting(RemoteAdmin.Lock::name).containsExactly(names.get(3));
            assertThat(List.of(first.more(), second.more())).containsExactly(true, false);
        }
    }

    @Test
    void refusesWhatOnlyAServerHas() {
        try (RemoteAdmin admin = server.config(schema).build().connectAdmin()) {
            assertThatThrownBy(() -> admin.history("", 0, 1))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("no history");
            assertThatThrownBy(admin::nodes).isInstanceOf(RejectedException.class);
            assertThat(admin.lock("unused")).isEmpty();
        }
    }
}
