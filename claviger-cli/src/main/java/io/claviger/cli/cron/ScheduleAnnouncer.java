package io.claviger.cli.cron;

import io.claviger.ClavigerException;
import io.claviger.LockClient;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.run.CheckedJob;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Announces the schedules of jobs. Those with the same settings share a client, or its failure. Not thread-safe. */
final class ScheduleAnnouncer implements AutoCloseable {
    private record Settings(String url, List<?> secretFiles, Map<String, String> variables) {}

    private final ConnectionSettings.ClientFactory factory;
    private final Map<Settings, LockClient> clients = new HashMap<>();
    private final Map<Settings, ClavigerException> failures = new HashMap<>();

    ScheduleAnnouncer(ConnectionSettings.ClientFactory factory) {
        this.factory = factory;
    }

    /**
     * Returns {@link CheckedJob#announce}. <b>Blocks</b>.
     *
     * @throws ClavigerException if the backend cannot be reached, or refuses the job
     * @throws BadOptionException if the backend does not fit the job's options
     */
    boolean announce(CheckedJob job, Map<String, String> variables) {
        ConnectionSettings connection = job.connection();
        Settings settings =
                new Settings(connection.backend().url(), connection.options().secretFiles(), variables);
        ClavigerException known = failures.get(settings);
        if (known != null) {
            throw known;
        }
        try {
            return job.announce(client(settings, connection));
        } catch (IllegalArgumentException | UnsupportedOperationException unsuitable) {
            throw new BadOptionException(String.valueOf(unsuitable.getMessage()));
        }
    }

    private LockClient client(Settings settings, ConnectionSettings connection) {
        try {
            return clients.computeIfAbsent(settings, first -> factory.open(connection));
        } catch (ClavigerException failed) {
            failures.put(settings, failed);
            throw failed;
        }
    }

    @Override
    public void close() {
        clients.values().forEach(LockClient::close);
    }
}
