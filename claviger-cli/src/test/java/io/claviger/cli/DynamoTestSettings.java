package io.claviger.cli;

import io.claviger.testkit.DynamoEmulator;
import java.util.HashMap;
import java.util.Map;

/** Connects the programs under test to the emulated DynamoDB, either as separate processes or within this JVM. */
final class DynamoTestSettings {
    static final String REGION = "eu-west-1";

    /** The connect timeout. A busy machine needs long to load the AWS libraries. */
    static final String CONNECT_TIMEOUT = "30s";

    private DynamoTestSettings() {}

    /** Returns the environment for a separate process. */
    static Map<String, String> environment() {
        Map<String, String> environment = new HashMap<>(withoutAws());
        environment.put("AWS_ENDPOINT_URL_DYNAMODB", DynamoEmulator.endpoint().toString());
        environment.put("AWS_REGION", REGION);
        environment.put("AWS_ACCESS_KEY_ID", "test");
        environment.put("AWS_SECRET_ACCESS_KEY", "test");
        environment.put("CLAVIGER_CONNECT_TIMEOUT", CONNECT_TIMEOUT);
        return environment;
    }

    /** Returns an environment without AWS settings. An empty variable counts as not set. */
    static Map<String, String> withoutAws() {
        Map<String, String> environment = new HashMap<>();
        System.getenv().keySet().stream()
                .filter(name -> name.startsWith("AWS_"))
                .forEach(name -> environment.put(name, ""));
        environment.put("AWS_EC2_METADATA_DISABLED", "true");
        environment.put("AWS_CONFIG_FILE", "/dev/null");
        environment.put("AWS_SHARED_CREDENTIALS_FILE", "/dev/null");
        return environment;
    }

    /**
     * Returns the environment for a command within this JVM. The SDK reads the credentials from the system properties.
     */
    static Map<String, String> here() {
        useTestCredentials();
        return Map.of("CLAVIGER_ENDPOINT_URL", DynamoEmulator.endpoint().toString(), "CLAVIGER_REGION", REGION);
    }

    static void useTestCredentials() {
        System.setProperty("aws.accessKeyId", "test");
        System.setProperty("aws.secretAccessKey", "test");
    }

    /** Returns the URL of a table, for commands within this JVM. */
    static String url(String table) {
        return "dynamodb:" + table + "?region=" + REGION + "&endpoint=" + DynamoEmulator.endpoint();
    }
}
