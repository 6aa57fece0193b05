package io.claviger.lab.bench.client;

import java.util.UUID;

/** Claviger's HTTP API. Each thread has a connection, and each acquisition a new id. */
record HttpLockAdapter(int port) implements LockServiceAdapter {

    static String newRequest() {
        return "/api/v1/requests/" + UUID.randomUUID();
    }

    static String requestBody(String name) {
        return "{\"name\":\"" + name + "\",\"ttl_seconds\":600,\"wait_seconds\":30}";
    }

    @Override
    public ThreadLock open(String name) {
        MinimalHttpConnection connection = new MinimalHttpConnection(port);
        String requestBody = requestBody(name);
        return new ThreadLock() {
            private String request = "";

            @Override
            public void acquire() {
                request = newRequest();
                MinimalHttpConnection.Response response = connection.call("PUT", request, requestBody);
                while (response.status() == 429) {
                    response = connection.call("PUT", request, requestBody);
                }
                response.expect(200);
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
