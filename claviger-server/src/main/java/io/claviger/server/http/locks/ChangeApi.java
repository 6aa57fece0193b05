package io.claviger.server.http.locks;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonIOException;
import com.google.gson.stream.JsonWriter;
import io.claviger.engine.ChangeBatch;
import io.claviger.engine.Limits;
import io.claviger.engine.Selection;
import io.claviger.server.http.route.Access;
import io.claviger.server.http.route.Answer;
import io.claviger.server.http.route.Call;
import io.claviger.server.http.route.HttpLimits;
import io.claviger.server.http.route.Route;
import io.claviger.server.http.route.UnreadAnswers;
import io.claviger.server.requests.ChangeRequests;
import io.claviger.server.requests.Outcome;
import io.claviger.server.requests.Wait;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The long poll for changes of records and locks. */
final class ChangeApi {
    private static final Logger log = LoggerFactory.getLogger(ChangeApi.class);
    private static final Gson GSON = new GsonBuilder().disableHtmlEscaping().create();
    private static final String PATH = "/api/v1/changes";
    private static final List<String> PARAMETERS = List.of("of", "name", "prefix", "after", "wait");

    /** The index of a command, and perhaps the view of the caller. */
    private static final Pattern POSITION = Pattern.compile("([0-9]{1,18})(?:-([0-9a-f]{1,16}))?");

    /** The memory of a change without its texts and its value. */
    private static final int CHANGE_BYTES = 64;

    private final ChangeRequests changes;
    private final UnreadAnswers unread;

    ChangeApi(ChangeRequests changes, UnreadAnswers unread) {
        this.changes = changes;
        this.unread = unread;
    }

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, PATH, Access.PRIVATE, this::poll),
                new Route(HandlerType.HEAD, PATH, Access.PRIVATE, this::poll));
    }

    private void poll(Context context) {
        Fields query = Fields.ofQuery(context.queryString(), PARAMETERS);
        Selection selection = selection(query);
        Matcher after = POSITION.matcher(query.has("after") ? query.text("after", Integer.MAX_VALUE) : "0");
        if (!after.matches()) {
            throw Problem.INVALID_VALUE.in(
                    "after",
                    "after must be the position of an earlier answer, without quotes. Omit it to get a snapshot");
        }
        long view = after.group(2) == null ? 0 : Long.parseUnsignedLong(after.group(2), 16);
        Request.Watch request = new Request.Watch(0, selection, Long.parseLong(after.group(1)), view);
        Wait wait = LockApi.wait(context, query, "wait");
        context.future(() -> changes.poll(Call.of(context).caller(), request, wait)
                .thenAcceptAsync(outcome -> send(outcome, context), Call.threads(context)));
    }

    private static Selection selection(Fields query) {
        boolean ofLocks = query.choice("of", "records", "locks")
                .orElseThrow(
                        () -> Problem.MISSING_FIELD.in("of", "the parameter of is missing. Add of=records or of=locks"))
                .equals("locks");
        if (query.has("name") == query.has("prefix")) {
            Problem problem = query.has("name") ? Problem.INVALID_VALUE : Problem.MISSING_FIELD;
            throw problem.in("name", "give either name or prefix. An empty prefix selects everything");
        }
        int maxLength = ofLocks ? Limits.MAX_NAME_LENGTH : Limits.MAX_RECORD_KEY_LENGTH;
        return query.has("name")
                ? new Selection(ofLocks, query.required("name", maxLength), false)
                : new Selection(ofLocks, query.text("prefix", maxLength), true);
    }

    private void send(Outcome outcome, Context context) {
        if (!(outcome instanceof Outcome.Watched watched)) {
            Outcomes.send(outcome, context);
        } else if (watched.answer() instanceof Response.Changes found) {
            stream(found, context);
        } else if (watched.answer() instanceof Response.WatchRefused refused) {
            Answer answer = switch (refused.reason()) {
                case NOT_ALLOWED -> Problem.NOT_ALLOWED.answer(refused.message());
                case TOO_MANY -> Outcomes.atLimit(refused.message(), context);
                case TOO_LARGE -> Problem.SNAPSHOT_TOO_LARGE.answer(refused.message());
            };
            answer.answer(context);
        }
    }

    /** As JSON, a snapshot has several times its size, so it is never in memory as a whole. <b>Blocks</b> while the client does not read. */
    private void stream(Response.Changes found, Context context) {
        ChangeBatch batch = found.batch();
        long bytes = batch.changes().stream()
                .mapToLong(change -> (long) CHANGE_BYTES + change.textLength() + change.valueLength())
                .sum();
        if (bytes > HttpLimits.SHORT_ANSWER) {
            unread.count(context, bytes);
        }
        context.contentType(Answer.JSON);
        try {
            BufferedWriter text =
                    new BufferedWriter(new OutputStreamWriter(context.outputStream(), StandardCharsets.UTF_8));
            JsonWriter out = GSON.newJsonWriter(text).beginObject();
            out.name("position")
                    .value(batch.position() + (found.view() == 0 ? "" : "-" + Long.toHexString(found.view())));
            out.name(batch.isSnapshot() ? "snapshot" : "changes").beginArray();
            batch.changes().forEach(change -> GSON.toJson(ChangeJson.of(change, !batch.isSnapshot()), out));
            out.endArray().endObject();
            text.write('\n');
            text.flush();
        } catch (IOException | JsonIOException gone) {
            log.debug("A client did not read its changes", gone);
        }
    }
}
