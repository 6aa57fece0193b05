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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Builds {@code docs/reference/routes.md} from the server's three OpenAPI files. */
final class RoutesPage {
    private static final Path FOLDER = Path.of("../claviger-server/src/main/resources/io/claviger/server/http");

    /** A description up to this length is repeated, because a reference would be no shorter. */
    private static final int MAX_REPEATED_LENGTH = 50;

    private final JsonObject requests = read("requests-openapi.json");
    private final JsonObject admin = read("admin-openapi.json");
    private final JsonObject ldlm = read("openapi.json");
    private final StringBuilder page = new StringBuilder();

    /** The named schemas of the current API's answers. */
    private final Map<String, JsonObject> bodies = new TreeMap<>();

    /** The first route of each input, by its name and description. Later routes refer to it. */
    private final Map<String, String> firstUses = new HashMap<>();

    /** The rows that describe the headers of the current API's responses. */
    private final Set<String> headers = new LinkedHashSet<>();

    RoutesPage() throws IOException {}

    private static JsonObject read(String file) throws IOException {
        return JsonParser.parseString(Files.readString(FOLDER.resolve(file))).getAsJsonObject();
    }

    String text() {
        page.append("""
                # HTTP routes

                The HTTP port, by default 3145, serves three APIs, which its `/openapi.json` describes for programs.
                [The guide](../http.md) has the rules for a client. [The list of error codes](http-details.md#errors) includes those
                that belong to no route.
                """);
        addApi("Locks and records", requests.getAsJsonObject("paths"));
        addApi("Administration", admin);
        addApi("The REST API of LDLM", ldlm.getAsJsonObject("paths"));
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
                    addRoute(route, methods, methods.getAsJsonObject(method), shared);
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
            headers.clear();
        }
        bodies.forEach((name, schema) -> {
            page.append("\n### The body " + name + "\n");
            addTable("field | type | meaning", fields("", schema));
        });
        bodies.clear();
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

    private void addRoute(String route, JsonObject path, JsonObject operation, Map<String, String> shared) {
        page.append("\n" + (text(operation, "summary") + ". " + text(operation, "description")).strip() + "\n");
        List<String> inputs = new ArrayList<>();
        for (JsonObject owner : List.of(path, operation)) {
            for (JsonElement element :
                    Objects.requireNonNullElse(owner.getAsJsonArray("parameters"), new JsonArray())) {
                JsonObject parameter = resolve(element);
                inputs.add(input(
                        route, text(parameter, "name"), text(parameter, "in"), child(parameter, "schema"), parameter));
            }
        }
        JsonObject fields = child(operation, "requestBody", "content", "application/json", "schema", "properties");
        for (String name : fields.keySet()) {
            inputs.add(input(route, name, "body", child(fields, name), fields.getAsJsonObject(name)));
        }
        addTable("input | in | values | meaning", inputs);

        List<String> own = new ArrayList<>();
        List<String> common = new ArrayList<>();
        JsonObject responses = child(operation, "responses");
        for (String status : responses.keySet()) {
            String row = statusRow(status, child(responses, status));
            if (row.equals(shared.get(status))) {
                common.add(status);
            } else {
                own.add(row);
            }
        }
        if (!common.isEmpty()) {
            own.add(String.join(", ", common) + " | | See the common statuses below.");
        }
        addTable("status | body | meaning", own);
        for (String status : responses.keySet()) {
            JsonObject schema = bodyOf(child(responses, status));
            if (parts(schema).noneMatch(part -> part.has("$ref"))) {
                addTable("field of " + status + " | type | meaning", fields("", schema));
            }
        }
    }

    private String statusRow(String status, JsonObject response) {
        List<String> links = new ArrayList<>();
        Set<String> codes = new LinkedHashSet<>();
        for (JsonObject part : parts(bodyOf(response)).toList()) {
            if (part.has("$ref")) {
                String name = text(part, "$ref").replaceAll(".*/", "");
                String link = "[" + name + "](#the-body-" + name.toLowerCase(Locale.ROOT) + ")";
                links.add(link);
                if (page.indexOf("### The body " + name + "\n") < 0) {
                    bodies.put(name, resolve(part));
                }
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
            rows.add(String.join(
                    " | ", "`" + prefix + name + "`", String.join(", ", types), text(field, "description")));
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

    private String input(String route, String name, String place, JsonObject schema, JsonObject described) {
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
        String meaning = text(described, "description");
        String first = firstUses.putIfAbsent(name + meaning, route);
        if (first != null && meaning.length() > MAX_REPEATED_LENGTH) {
            String anchor = first.toLowerCase(Locale.ROOT).replace(' ', '-').replaceAll("[^\\w-]", "");
            meaning = "See [" + first + "](#" + anchor + ").";
        }
        return String.join(" | ", "`" + name + "`", place, String.join(", ", values), meaning);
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
