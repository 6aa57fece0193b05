package io.claviger.lab.bench.client;

import com.google.gson.JsonParser;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/**
 * The lock service of etcd, through its JSON gateway. Each thread has a connection, and one lease for all its acquisitions.
 * So a cycle has two calls, as with Claviger.
 */
record EtcdJsonLockAdapter(int port) implements LockServiceAdapter {

    private static String post(MinimalHttpConnection connection, String path, String body, String field) {
        String response = connection.call("POST", path, body).expect(200);
        return JsonParser.parseString(response).getAsJsonObject().get(field).toString();
    }

    @Override
    public ThreadLock open(String name) {
        MinimalHttpConnection connection = new MinimalHttpConnection(port);
        String lease = post(connection, "/v3/lease/grant", "{\"TTL\":600}", "ID");
        String encoded = Base64.getEncoder().encodeToString(name.getBytes(StandardCharsets.UTF_8));
        String lock = "{\"name\":\"" + encoded + "\",\"lease\":" + lease + "}";
        return new ThreadLock() {
            private String key = "";

            @Override
            public void acquire() {
                key = post(connection, "/v3/lock/lock", lock, "key");
            }

            @Override
            public void release() {
                connection
                        .call("POST", "/v3/lock/unlock", "{\"key\":" + key + "}")
                        .expect(200);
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
