package io.claviger.lab.bench.client;

import java.util.UUID;

/** Claviger's HTTP API. Each thread has a connection, and each acquisition a new id. */
record HttpService(int port) implements LockService {

    static String newRequest() {
        return "/api/v1/requests/" + UUID.randomUUID();
    }

    static String terms(String name) {
        return "{\"name\":\"" + name + "\",\"ttl_seconds\":600,\"wait_seconds\":30}";
    }

    @Override
    public ThreadLock open(String name) {
        JsonConnection connection = new JsonConnection(port);
        String terms = terms(name);
        return new ThreadLock() {
            private String request = "";

            @Override
            public void acquire() {
                request = newRequest();
                JsonConnection.Reply reply = connection.call("PUT", request, terms);
                while (reply.status() == 429) {
                    reply = connection.call("PUT", request, terms);
                }
                reply.expect(200);
            }

            @Override
            public void release() {
                connection.call("DELETE", request, "").expect(204);
            }

            @Override
            public void close() {
                connection.close();
            }
        };
    }

    @Override
    public void close() {
        // The threads own the connections.
    }
}
