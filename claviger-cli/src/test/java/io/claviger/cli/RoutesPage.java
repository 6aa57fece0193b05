package io.claviger.cli;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Builds {@code docs/reference/routes.md} from the server's three OpenAPI files. */
final class RoutesPage {
    private static final Path FOLDER = Path.of("../claviger-server/src/main/resources/io/claviger/server/http");

    private final JsonObject requests = read("requests-openapi.json");
    private final JsonObject admin = read("admin-openapi.json");
    private final JsonObject ldlm = read("openapi.json");
    private final StringBuilder page = new StringBuilder();

    RoutesPage() throws IOException {}

    private static JsonObject read(String file) throws IOException {
        return JsonParser.parseString(Files.readString(FOLDER.resolve(file))).getAsJsonObject();
    }

    String text() {
        page.append("""
                # HTTP routes

                The HTTP port, by default 3145, serves three APIs. Its `/openapi.json` also has the schemas of all answers.
                [The guide](../http.md) has the rules for a client.
                """);
        addApi("Locks and records", requests.getAsJsonObject("paths"));
        addApi("Administration", admin);
        addApi("The REST API of LDLM", ldlm.getAsJsonObject("paths"));
        return page.toString();
    }

    private void addApi(String heading, JsonObject paths) {
        page.append("\n## " + heading + "\n");
        // Most routes of an API share their errors. Such a status is described once, below them.
        Map<String, String> shared = new TreeMap<>();
        for (String path : paths.keySet()) {
            JsonObject methods = paths.getAsJsonObject(path);
            for (String method : methods.keySet()) {
                if (!method.equals("parameters")) {
                    page.append("\n### `" + method.toUpperCase(Locale.ROOT) + " " + path + "`\n");
                    addRoute(methods, methods.getAsJsonObject(method), shared);
                }
            }
        }
        if (!shared.isEmpty()) {
            page.append("\n### " + heading + ": common statuses\n");
            addTable("status | meaning", List.copyOf(shared.values()));
        }
    }

    private void addRoute(JsonObject path, JsonObject operation, Map<String, String> shared) {
        page.append("\n" + (text(operation, "summary") + ". " + text(operation, "description")).strip() + "\n");
        List<String> inputs = new ArrayList<>();
        for (JsonObject owner : List.of(path, operation)) {
            for (JsonElement element :
                    Objects.requireNonNullElse(owner.getAsJsonArray("parameters"), new JsonArray())) {
                JsonObject parameter = resolve(element);
                inputs.add(
                        input(text(parameter, "name"), text(parameter, "in"), child(parameter, "schema"), parameter));
            }
        }
        JsonObject fields = child(operation, "requestBody", "content", "application/json", "schema", "properties");
        for (String name : fields.keySet()) {
            inputs.add(input(name, "body", child(fields, name), fields.getAsJsonObject(name)));
        }
        addTable("input | in | values | meaning", inputs);

        List<String> own = new ArrayList<>();
        List<String> common = new ArrayList<>();
        JsonObject responses = child(operation, "responses");
        for (String status : responses.keySet()) {
            String row = status + " | " + text(child(responses, status), "description");
            if (responses.getAsJsonObject(status).has("$ref") && !status.startsWith("2")) {
                common.add(status);
                shared.put(row, row);
            } else {
                own.add(row);
            }
        }
        if (!common.isEmpty()) {
            own.add(String.join(", ", common) + " | See the common statuses below.");
        }
        addTable("status | meaning", own);
    }

    private static String input(String name, String place, JsonObject schema, JsonObject described) {
        List<String> values = new ArrayList<>();
        if (schema.has("enum")) {
            schema.getAsJsonArray("enum").asList().stream()
                    .filter(value -> !value.isJsonNull())
                    .forEach(value -> values.add("`" + value.getAsString() + "`"));
        }
        if (schema.has("minimum") && schema.has("maximum")) {
            values.add(schema.get("minimum") + " to " + schema.get("maximum"));
        }
        if (schema.has("maxLength")) {
            values.add((schema.has("minLength") ? schema.get("minLength") : "0") + " to " + schema.get("maxLength")
                    + " characters");
        }
        if (schema.has("default")) {
            values.add("default " + schema.get("default"));
        }
        return String.join(" | ", "`" + name + "`", place, String.join(", ", values), text(described, "description"));
    }

    private void addTable(String header, List<String> rows) {
        if (!rows.isEmpty()) {
            page.append("\n| " + header + " |\n|" + "---|".repeat(header.split("\\|", -1).length) + "\n");
            rows.forEach(row -> page.append("| " + row.replace('\n', ' ') + " |\n"));
        }
    }

    /** Follows keys and references. A missing key leads to an empty object. */
    private JsonObject child(JsonObject parent, String... keys) {
        JsonObject found = parent;
        for (String key : keys) {
            found = found.has(key) ? resolve(found.get(key)) : new JsonObject();
        }
        return found;
    }

    private JsonObject resolve(JsonElement element) {
        JsonObject object = element.getAsJsonObject();
        if (!object.has("$ref")) {
            return object;
        }
        String[] keys = text(object, "$ref").substring("#/".length()).split("/", -1);
        JsonObject found = child(requests, keys);
        return found.isEmpty() ? child(ldlm, keys) : found;
    }

    private static String text(JsonObject object, String key) {
        return object.has(key) ? object.get(key).getAsString() : "";
    }
}
