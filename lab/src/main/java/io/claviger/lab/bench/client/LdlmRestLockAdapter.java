package io.claviger.lab.bench.client;

import com.google.gson.Gson;

/**
 * LDLM's REST API, on Claviger or on LDLM's own server. Each thread has a connection and a session. The API cannot wait
 * for a lock, so each thread needs its own name.
 */
record LdlmRestLockAdapter(int port) implements LockServiceAdapter {
    private static final Gson GSON = new Gson();

    private record Response(boolean locked, boolean unlocked, String key) {}

    @Override
    public ThreadLock open(String name) {
        MinimalHttpConnection connection = new MinimalHttpConnection(port);
        connection.call("POST", "/session", "").expect(201);
        String nameField = "{\"name\":\"" + name + "\"";
        return new ThreadLock() {
            private String key = "";

            @Override
            public void acquire() {
                String body =
                        connection.call("POST", "/v1/lock", nameField + "}").expect(200);
                Response response = GSON.fromJson(body, Response.class);
                // LDLM's own server sends a key with a refusal too.
                if (!response.locked()) {
                    throw new IllegalStateException("the server has refused to lock: " + body);
                }
                key = response.key();
            }

            @Override
            public void release() {
                String body = connection
                        .call("POST", "/v1/unlock", nameField + ",\"key\":\"" + key + "\"}")
                        .expect(200);
                if (!GSON.fromJson(body, Response.class).unlocked()) {
                    throw new IllegalStateException("the server has refused to unlock: " + body);
                }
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
