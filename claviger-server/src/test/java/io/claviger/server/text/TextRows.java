package io.claviger.server.text;

import static io.claviger.server.gate.PermissionTable.Allowed.ADMIN_ALL;
import static io.claviger.server.gate.PermissionTable.Allowed.ANYONE;
import static io.claviger.server.gate.PermissionTable.Allowed.LOCK;
import static io.claviger.server.gate.PermissionTable.Allowed.READ_ALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import io.claviger.server.gate.PermissionTable;
import io.claviger.server.gate.PermissionTable.Allowed;
import io.claviger.server.gate.PermissionTable.Row;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The rows of the text protocol in the {@link PermissionTable}. */
public final class TextRows implements PermissionTable.Protocol {
    @Override
    public Set<String> requestTypes() {
        return Stream.of(TextRequestAction.values())
                .map(TextRequestAction::name)
                .collect(Collectors.toSet());
    }

    @Override
    public List<Row> rows() {
        return List.of(
                row("AUTH", ANYONE, "ok"),
                row("OTHER", ANYONE, "bad-action", "other"),
                row("PING", ANYONE, "pong", ".ping"),
                row("LOCK", LOCK, "ok", "lock,name:FREE"),
                row("LOCK, taken", LOCK, "not-granted", "lock,name:TAKEN"),
                row("KEEPALIVE", LOCK, "alive", "lock,name:FREE", ".keepalive"),
                row("RELEASE", LOCK, "released", "lock,name:FREE", "release"),
                row("STATS", READ_ALL, "stats", ".stats"),
                // The server was started without the permission to shut down.
                row("SERVER_SHUTDOWN", ADMIN_ALL, "err,shutdown not allowed", ".server-shutdown"),
                row("SESSION", ANYONE, "session", ".session"),
                row("LOCK, in a session", LOCK, "ok", ".session", "lock,id:1,name:FREE"),
                row("RELEASE, in a session", LOCK, "released", ".session", "release,id:1,key:KEY"),
                row("REFRESH", LOCK, "refreshed", ".session", "refresh,id:1,key:KEY"),
                row("CANCEL", ANYONE, "err,not waiting", ".session", "cancel,id:1"),
                row("STATS, in a session", READ_ALL, "stats", ".session", ".stats,id:1"));
    }

    /** @param success the start of the answer to the last line */
    private static Row row(String type, Allowed allowed, String success, String... lines) {
        return new Row(type, allowed, scene -> {
            try (RawSocket client = new RawSocket(scene.server().text())) {
                String response = client.ask(".auth,password:" + scene.password());
                for (String line : lines) {
                    response = client.ask(line.replace("FREE", scene.freeName())
                            .replace("TAKEN", scene.name())
                            .replace("KEY", scene.key().text()));
                    if (response.matches("err,not allowed(,id:1)?")) {
                        return false;
                    }
                }
                assertThat(response).startsWith(success);
                return true;
            }
        });
    }
}
