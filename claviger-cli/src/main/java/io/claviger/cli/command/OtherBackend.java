package io.claviger.cli.command;

import io.claviger.LockClient;
import io.claviger.ServerAddress;
import io.claviger.cli.options.BadOptionException;
import io.claviger.client.RemoteAdmin;
import io.claviger.internal.failure.Reasons;
import io.claviger.internal.failure.UrlFailure;
import java.util.function.Consumer;

/** The backend of a URL with any other scheme. It is a mistake, unless a provider on the class path has that scheme. */
final class OtherBackend extends Backend {
    private static final String POSTGRESQL = "postgresql://USER@HOST/DATABASE";
    private static final String MYSQL = "mysql://USER@HOST/DATABASE";

    OtherBackend(String typed, String url) {
        super(typed, url);
    }

    @Override
    public boolean hasSessions() {
        return false;
    }

    @Override
    LockClient open(ConnectionSettings connection, Consumer<String> refusals) {
        if (url().startsWith("local:")) {
            throw badUrl("is within this process, where no other program sees the lock");
        }
        try {
            return LockClient.connect(url());
        } catch (IllegalArgumentException e) {
            throw Reasons.has(e, UrlFailure.UNKNOWN_SCHEME)
                    ? notAServer(POSTGRESQL + ", " + MYSQL + ", or dynamodb:TABLE")
                    : badUrl("is not a valid URL: " + e.getMessage());
        }
    }

    @Override
    public RemoteAdmin openAdmin(ConnectionSettings connection) {
        throw notAServer(POSTGRESQL + ", or " + MYSQL);
    }

    private BadOptionException notAServer(String otherForms) {
        String http = url().startsWith("http://") || url().startsWith("https://")
                ? ". Commands do not use the HTTP port of the console"
                : "";
        return badUrl("is not a server" + http + ". Write HOST:PORT (by default the port is "
                + ServerAddress.DEFAULT_PORT + "), claviger+unix:/PATH for a socket, " + otherForms);
    }
}
