package io.claviger.cli;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Builds {@code docs/reference/routes.md} from the OpenAPI file of the API for locks and records. */
final class RoutesPage {
    private static final Path FOLDER = Path.of("../claviger-server/src/main/resources/io/claviger/server/http");

    /** A row of a status up to this length is repeated, because a reference would be no shorter. */
    private static final int MAX_REPEATED_LENGTH = 100;

    private final JsonObject requests = read("requests-openapi.json");
    private final JsonObject ldlm = read("openapi.json");
    private final StringBuilder page = new StringBuilder();

    /** The named schemas of the API's responses. */
    private final Map<String, JsonObject> bodies = new TreeMap<>();

    /** The first route with each row of an input or a status. Later routes refer to it. */
    private final Map<String, String> firstUses = new HashMap<>();

    /** The rows that describe the headers of the API's responses. */
    private final Set<String> headers = new LinkedHashSet<>();

    RoutesPage() throws IOException {}

    private static JsonObject read(String file) throws IOException {
        return JsonParser.parseString(Files.readString(FOLDER.resolve(file))).getAsJsonObject();
    }

    String text() {
        page.append("""
                # HTTP routes

                This page lists the calls for locks and records on the HTTP port, by default 3145. [The guide](../http.md) has the rules
                for a client, and [the list of error codes](../http.md#errors) includes those that belong to no route.

                The same port serves [the console's API](../monitoring.md#console), [metrics and health checks](../monitoring.md), and
                [LDLM's REST API](../migration/ldlm.md#clients-in-any-language). The server's `/openapi.json` describes all of them.
                """);
        addApi("Locks and records", requests.getAsJsonObject("paths"));
        return page.toString();
    }

    private void addApi(String heading, JsonObject paths) {
        page.append("\n## " + heading + "\n");
        Map<String, String> shared = sharedRows(paths);
        for (String path : paths.keySet()) {
            JsonObject methods = paths.getAsJsonObject(path);
            for (String method : methods.keySet()) {
                if (!method.equals("parameters")) {
                    String route = "`" + method.toUpperCase(Locale.ROOT) + " " + path + "`";
                    page.append("\n### " + route + "\n");
                    addRoute(heading, route, methods, methods.getAsJsonObject(method), shared);
                }
            }
        }
        if (!shared.isEmpty()) {
            page.append("\n### " + heading + ": common statuses\n");
            addTable("status | body | meaning", List.copyOf(shared.values()));
        }
        if (!headers.isEmpty()) {
            page.append("\n### " + heading + ": response headers\n");
            addTable("header | meaning", List.copyOf(headers));
        }
        bodies.forEach((name, schema) -> {
            page.append("\n### The body " + name + "\n");
            addTable("field | type | meaning", fields("", schema));
        });
    }

    /** Returns, by status, the most frequent row of each error that routes share. */
    private Map<String, String> sharedRows(JsonObject paths) {
        Map<String, Integer> counts = new HashMap<>();
        Map<String, String> rows = new TreeMap<>();
        paths.asMap().values().stream()
                .flatMap(methods -> methods.getAsJsonObject().asMap().values().stream())
                .filter(JsonElement::isJsonObject)
                .flatMap(operation -> child(operation.getAsJsonObject(), "responses").entrySet().stream())
                .filter(response -> !response.getKey().startsWith("2"))
                .forEach(response -> {
                    String row = statusRow(response.getKey(), resolve(response.getValue()));
                    if (counts.merge(row, 1, Integer::sum) > counts.getOrDefault(rows.get(response.getKey()), 1)) {
                        rows.put(response.getKey(), row);
                    }
                });
        return rows;
    }

    private void addRoute(String api, String route, JsonObject path, JsonObject operation, Map<String, String> shared) {
        String description = (text(operation, "summary") + ". " + text(operation, "description")).strip();
        JsonObject responses = child(operation, "responses");
        Map<String, List<String>> fieldsByStatus = new TreeMap<>();
        for (String status : responses.keySet()) {
            JsonObject schema = bodyOf(child(responses, status));
            if (parts(schema).noneMatch(part -> part.has("$ref"))) {
                fieldsByStatus.put(status, fields("", schema));
            }
        }
        page.append("\n" + description + "\n");
        addInputs(route, path, operation);

        List<String> own = new ArrayList<>();
        List<String> common = new ArrayList<>();
        for (String status : responses.keySet()) {
            String row = statusRow(status, child(responses, status));
            if (row.equals(shared.get(status))) {
                common.add(status);
            } else {
                String first = row.length() > MAX_REPEATED_LENGTH ? firstUses.putIfAbsent(row, route) : null;
                own.add(first == null ? row : status + " |  | As for " + link(first, first) + ".");
            }
        }
        fieldsByStatus.forEach((status, fields) -> addTable("field of " + status + " | type | meaning", fields));
        addTable("status | body | meaning", own);
        if (!common.isEmpty()) {
            page.append("\n" + link("Common statuses", api + ": common statuses") + ": " + String.join(", ", common)
                    + ".\n");
        }
    }

    /** Describes the new inputs of a route, and names those that an earlier route has. */
    private void addInputs(String route, JsonObject path, JsonObject operation) {
        List<String> rows = new ArrayList<>();
        for (JsonObject owner : List.of(path, operation)) {
            for (JsonElement element :
                    Objects.requireNonNullElse(owner.getAsJsonArray("parameters"), new JsonArray())) {
                JsonObject parameter = resolve(element);
                rows.add(input(text(parameter, "name"), text(parameter, "in"), child(parameter, "schema"), parameter));
            }
        }
        JsonObject fields = child(operation, "requestBody", "content", "application/json", "schema", "properties");
        for (String name : fields.keySet()) {
            rows.add(input(name, "body", child(fields, name), fields.getAsJsonObject(name)));
        }
        List<String> own = new ArrayList<>();
        Map<String, List<String>> namesByFirstUse = new LinkedHashMap<>();
        for (String row : rows) {
            String first = firstUses.putIfAbsent(row, route);
            if (first == null) {
                own.add(row);
            } else {
                namesByFirstUse
                        .computeIfAbsent(first, unused -> new ArrayList<>())
                        .add(cells(row).get(0));
            }
        }
        namesByFirstUse.forEach((first, names) ->
                page.append("\nTakes " + String.join(", ", names) + " as " + link(first, first) + " does.\n"));
        addTable("input | in | values | meaning", own);
    }

    private static String link(String text, String heading) {
        return "[" + text + "](#"
                + heading.toLowerCase(Locale.ROOT).replace(' ', '-').replaceAll("[^\\w-]", "") + ")";
    }

    private String statusRow(String status, JsonObject response) {
        List<String> links = new ArrayList<>();
        Set<String> codes = new LinkedHashSet<>();
        for (JsonObject part : parts(bodyOf(response)).toList()) {
            if (part.has("$ref")) {
                String name = text(part, "$ref").replaceAll(".*/", "");
                String link = "[" + name + "](#the-body-" + name.toLowerCase(Locale.ROOT) + ")";
                links.add(link);
                bodies.put(name, resolve(part));
            }
            codes.addAll(choices(child(resolve(part), "properties", "code")));
        }
        String description = text(response, "description");
        StringBuilder meaning = new StringBuilder(description);
        if (!codes.stream().allMatch(description::contains)) {
            meaning.append(" `code`: " + String.join(", ", codes) + ".");
        }
        for (String header : child(response, "headers").keySet()) {
            String described = text(child(response, "headers", header), "description");
            meaning.append(" Header `" + header + "`.");
            if (!described.isEmpty()) {
                headers.add("`" + header + "` | " + described);
            }
        }
        return String.join(" | ", status, String.join(" or ", links), meaning);
    }

    private JsonObject bodyOf(JsonObject response) {
        return Objects.requireNonNullElse(
                child(response, "content", "application/json").getAsJsonObject("schema"), new JsonObject());
    }

    /** Returns a schema and those that it combines, without following references. */
    private static Stream<JsonObject> parts(JsonObject schema) {
        return Stream.concat(
                Stream.of(schema),
                Stream.of("allOf", "oneOf", "anyOf")
                        .filter(schema::has)
                        .flatMap(key -> schema.getAsJsonArray(key).asList().stream())
                        .flatMap(part -> parts(part.getAsJsonObject())));
    }

    private List<String> fields(String prefix, JsonObject schema) {
        Map<JsonObject, String> arrays = new HashMap<>();
        List<String> rows = new ArrayList<>();
        for (String name : child(schema, "properties").keySet()) {
            JsonObject field = child(schema, "properties", name);
            List<String> types = choices(field).isEmpty() ? words(field, "type").toList() : choices(field);
            String meaning = text(field, "description");
            String rest = " | " + String.join(", ", types) + " | " + meaning;
            int last = rows.size() - 1;
            if (!meaning.isEmpty() && last >= 0 && rows.get(last).endsWith(rest)) {
                // Neighbours with the same description share a row.
                rows.set(last, cells(rows.get(last)).get(0) + ", `" + prefix + name + "`" + rest);
            } else {
                rows.add("`" + prefix + name + "`" + rest);
            }
            rows.addAll(fields(prefix + name + ".", field));
            JsonObject items = child(field, "items");
            String first = items.has("properties") ? arrays.putIfAbsent(items, prefix + name) : null;
            if (first == null) {
                rows.addAll(fields(prefix + name + "[].", items));
            } else {
                rows.add("`" + prefix + name + "[]` | object | The same fields as `" + first + "[]`.");
            }
        }
        return rows;
    }

    private static List<String> choices(JsonObject schema) {
        return Stream.concat(words(schema, "enum"), words(schema, "const"))
                .map(word -> "`" + word + "`")
                .toList();
    }

    /** Reads a key that has one value, a list, or none. */
    private static Stream<String> words(JsonObject schema, String key) {
        Stream<JsonElement> values =
                schema.get(key) instanceof JsonArray list ? list.asList().stream() : Stream.ofNullable(schema.get(key));
        return values.filter(value -> !value.isJsonNull()).map(JsonElement::getAsString);
    }

    private String input(String name, String place, JsonObject schema, JsonObject described) {
        List<String> values = new ArrayList<>(choices(schema));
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

    /** Adds a table without the columns that are empty in all rows. */
    private void addTable(String header, List<String> rows) {
        if (rows.isEmpty()) {
            return;
        }
        List<Integer> columns = IntStream.range(0, cells(header).size())
                .filter(column ->
                        rows.stream().anyMatch(row -> !cells(row).get(column).isEmpty()))
                .boxed()
                .toList();
        page.append("\n" + line(header, columns) + "|" + "---|".repeat(columns.size()) + "\n");
        rows.forEach(row -> page.append(line(row, columns)));
    }

    private static String line(String row, List<Integer> columns) {
        return "| " + String.join(" | ", columns.stream().map(cells(row)::get).toList()) + " |\n";
    }

    private static List<String> cells(String row) {
        return List.of(row.replace('\n', ' ').split(" \\| ", -1));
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
