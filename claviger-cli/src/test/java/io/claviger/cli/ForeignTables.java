package io.claviger.cli;

import io.claviger.testkit.DynamoEmulator;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.UUID;

/**
 * Uses DynamoDB tables as other programs do. Sends the HTTP requests itself, without Claviger's code.
 */
final class ForeignTables {
    private static final int OK = 200;

    private ForeignTables() {}

    /** Creates a table with the key {@code pk}. */
    static void create(String name) throws Exception {
        String body =
                "{\"TableName\":\"" + name + "\",\"BillingMode\":\"PAY_PER_REQUEST\",\"KeySchema\":[{\"AttributeName\":"
                        + "\"pk\",\"KeyType\":\"HASH\"}],\"AttributeDefinitions\":[{\"AttributeName\":\"pk\",\"AttributeType\":"
                        + "\"S\"}]}";
        send("CreateTable", body);
    }

    /** Takes or renews a lock as one of lynk's own clients does. */
    static void putLynkLock(String table, String name, int leaseSeconds) throws Exception {
        send("PutItem", """
                {"TableName": "%s", "Item": {"lockKey": {"S": "%s"}, "leaseDuration": {"N": "%d"},
                 "versionNumber": {"S": "%s"}, "hostIdentifier": {"S": "web1"}}}""".formatted(table, name, leaseSeconds, UUID.randomUUID()));
    }

    static void deleteLynkLock(String table, String name) throws Exception {
        send("DeleteItem", "{\"TableName\": \"%s\", \"Key\": {\"lockKey\": {\"S\": \"%s\"}}}".formatted(table, name));
    }

    private static void send(String operation, String body) throws Exception {
        URI endpoint = DynamoEmulator.endpoint();
        HttpRequest request = HttpRequest.newBuilder(endpoint)
                .header("X-Amz-Target", "DynamoDB_20120810." + operation)
                .header("Content-Type", "application/x-amz-json-1.0")
                .header("X-Amz-Date", "20260101T000000Z")
                .header(
                        "Authorization",
                        "AWS4-HMAC-SHA256 Credential=test/20260101/" + DynamoTestSettings.REGION
                                + "/dynamodb/aws4_request, SignedHeaders=host, Signature=0")
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        HttpResponse<String> response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != OK) {
            throw new AssertionError(response.body());
        }
    }
}
