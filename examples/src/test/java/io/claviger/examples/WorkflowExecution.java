package io.claviger.examples;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.claviger.FencingToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Runs {@code workflow.asl.json} by the rules of Step Functions, as far as that file needs them: parameters, variables,
 * a {@code Catch} whose error replaces the input, and a redrive, which resumes at the state that has not succeeded.
 */
final class WorkflowExecution {
    private static final Gson GSON = new Gson();

    private final JsonObject machine;
    private final Map<String, JsonElement> variables = new HashMap<>();
    private JsonElement input = new JsonObject();
    private String current;

    WorkflowExecution() throws IOException {
        machine = JsonParser.parseString(Files.readString(Path.of("workflow.asl.json")))
                .getAsJsonObject();
        current = machine.get("StartAt").getAsString();
    }

    /** Runs or redrives the execution, and returns its status. It is aborted when it reaches a state with the given name. */
    String run(WorkflowLock functions, Consumer<FencingToken> task, String abortAt) {
        while (!current.equals(abortAt)) {
            JsonObject state = machine.getAsJsonObject("States").getAsJsonObject(current);
            if (state.get("Type").getAsString().equals("Fail")) {
                return "FAILED: " + input.getAsJsonObject().get("Cause").getAsString();
            }
            try {
                JsonElement result = invoke(state, functions, task);
                variables.putAll(fill(state.getAsJsonObject("Assign"), result).asMap());
                input = state.has("ResultPath") ? input : result;
                if (state.has("End")) {
                    return "SUCCEEDED";
                }
                current = state.get("Next").getAsString();
            } catch (RuntimeException failed) {
                if (!state.has("Catch")) {
                    return "FAILED: " + failed.getClass().getName();
                }
                input = GSON.toJsonTree(Map.of("Error", failed.getClass().getName(), "Cause", failed.getMessage()));
                current = state.getAsJsonArray("Catch")
                        .get(0)
                        .getAsJsonObject()
                        .get("Next")
                        .getAsString();
            }
        }
        return "ABORTED";
    }

    private JsonElement invoke(JsonObject state, WorkflowLock functions, Consumer<FencingToken> task) {
        WorkflowLock.Held lock =
                GSON.fromJson(fill(state.getAsJsonObject("Parameters"), input).get("lock"), WorkflowLock.Held.class);
        return GSON.toJsonTree(
                switch (state.get("Resource").getAsString()) {
                    case "${begin}" -> functions.begin();
                    case "${end}" -> functions.end(lock);
                    default -> {
                        functions.work(lock, task);
                        yield "done";
                    }
                });
    }

    /** Fills a template whose values are {@code $} or a variable. */
    private JsonObject fill(JsonObject template, JsonElement root) {
        JsonObject filled = new JsonObject();
        if (template != null) {
            template.asMap()
                    .forEach((name, path) -> filled.add(
                            name.replace(".$", ""),
                            path.getAsString().equals("$")
                                    ? root
                                    : variables.get(path.getAsString().substring(1))));
        }
        return filled;
    }
}
