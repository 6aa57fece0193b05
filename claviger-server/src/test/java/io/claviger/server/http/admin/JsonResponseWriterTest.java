package io.claviger.server.http.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.http.RestClient;
import io.claviger.server.limits.Backlogs;
import io.javalin.Javalin;
import java.net.URI;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;

/** Tests the limit of the admin API's answers. */
class JsonResponseWriterTest {
    private static final int MAX_CHARACTERS = 20_000;

    @Test
    void anAnswerAboveTheLimitIsRefused_andOneAtTheLimitIsSentWhole() {
        JsonResponseWriter json = new JsonResponseWriter(Backlogs.limitedTo(Character.BYTES * MAX_CHARACTERS));
        String longest = "x".repeat(MAX_CHARACTERS - 2);
        Javalin app = Javalin.create(config -> {
                    config.routes.get("/longest", context -> json.send(context, 200, longest));
                    config.routes.get("/longer", context -> json.send(context, 200, longest + "x"));
                })
                .start("127.0.0.1", 0);
        try {
            RestClient client = new RestClient(URI.create("http://127.0.0.1:" + app.port()));
            HttpResponse<String> refusal = client.send("GET", "/longer", "");
            assertThat(refusal.statusCode()).isEqualTo(503);
            assertThat(refusal.body()).contains("too long", "narrow the search");
            assertThat(client.send("GET", "/longest", "").body()).isEqualTo('"' + longest + '"');
        } finally {
            app.stop();
        }
    }
}
