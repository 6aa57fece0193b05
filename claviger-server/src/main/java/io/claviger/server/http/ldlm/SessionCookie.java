package io.claviger.server.http.ldlm;

import io.javalin.http.Context;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The cookie that contains the id of a session. Scripts cannot read it ({@code HttpOnly}), and browsers do not send it
 * with requests of other sites ({@code SameSite=Strict}).
 */
final class SessionCookie {
    private static final String NAME = "ldlm-session";
    private static final DateTimeFormatter DATE = DateTimeFormatter.ofPattern(
                    "EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US)
            .withZone(ZoneOffset.UTC);

    private final Duration idle;
    private final String attributes;

    /**
     * Creates the cookie's settings.
     *
     * @param idle how long the cookie is valid after each request
     * @param secure whether browsers may send the cookie only over TLS
     */
    SessionCookie(Duration idle, boolean secure) {
        this.idle = idle;
        this.attributes = "; HttpOnly; SameSite=Strict" + (secure ? "; Secure" : "");
    }

    /** Returns the session id in a request; null if there is none. */
    static @Nullable String of(Context context) {
        return context.cookie(NAME);
    }

    /** Returns the header that sets the cookie or extends its time. */
    String setHeader(String id, Instant now) {
        // Round up to the next second, so that no client drops the cookie before the session expires.
        Instant expires = now.plus(idle).plusMillis(999);
        return NAME + "=" + id + "; Path=/; Expires=" + DATE.format(expires) + attributes;
    }

    /** Returns the header that deletes the content of the cookie. */
    String clearHeader() {
        return NAME + "=; Path=/" + attributes;
    }
}
