package io.claviger.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.engine.Event;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Released clients skip unknown fields at the end of a response, and responses of unknown types. */
class DenialFramesTest {
    private static final String DENIAL = "billing may not lock 'hr/1'";

    @Test
    void aDenialOnlyAppendsAFieldToAReleasedResponse() {
        assertAppended(told(new Event.Rejected(0, Rejection.INVALID_NAME)), told(Event.Rejected.notAllowed(0, DENIAL)));
        assertAppended(told(new Event.Rejected(0, Rejection.TOO_MANY_CLAIMS)), told(Event.Rejected.atLimit(0, DENIAL)));
        for (Response empty : List.of(
                new Response.Holders(1, List.of()),
                new Response.Records(1, List.of(), false),
                new Response.Locks(1, List.of(), false, List.of()),
                new Response.Sessions(1, List.of(), false),
                new Response.History(1, List.of(), false),
                new Response.Nodes(1, List.of(), DENIAL),
                new Response.Status(
                        1, new Response.ServerState("", 0, "", 0, 0, 0, 0, 0, 0, List.of(), 0, 0, List.of())))) {
            assertAppended(empty, new Response.Denied(empty, DENIAL));
        }
    }

    @Test
    void aCommitIsNoDenial() {
        Response.ServerState state =
                new Response.ServerState("1.2.3", 0, "", 0, 0, 0, 0, 0, 0, List.of(), 0, 0, List.of());
        Response.Status withCommit = new Response.Status(1, state, "0a1b2c3d");

        assertThat(read(withCommit)).containsExactly(withCommit);
        Response.Status warning = new Response.Status(1, state, "", List.of("weak"), List.of());
        assertThat(read(warning)).containsExactly(warning);
        assertThat(body(withCommit)).startsWith(body(new Response.Denied(new Response.Status(1, state), "")));
    }

    @Test
    void releasedClientsReadADetailAsNoDenial_andAWarningOfRecordsAsNoFault() {
        Event.Rejected full = new Event.Rejected(0, Rejection.TOO_MANY_RECORDS);
        assertAppended(told(full), told(full.withDetail("the limit")));
        assertThat(body(told(full.withDetail("the limit")))[body(told(full)).length])
                .as("the length of the denial")
                .isZero();

        Response.ServerState state = new Response.ServerState("1", 0, "", 0, 0, 0, 0, 0, 0, List.of(), 0, 0, List.of());
        Response.Status near = new Response.Status(1, state, "0a1b", List.of(), List.of("nearly full"));
        byte[] without = body(new Response.Status(1, state, "0a1b"));
        assertThat(read(near)).containsExactly(near);
        assertThat(body(near)).startsWith(Arrays.copyOf(without, without.length - 1));
    }

    @Test
    void aDismissalHasATypeThatNoReleaseUses() {
        Event.Dismissed dismissed = new Event.Dismissed(0, new OwnerKey(1, 2), DENIAL);
        assertThat(read(told(dismissed))).containsExactly(told(dismissed));
        assertThat(body(told(dismissed))[0]).isEqualTo((byte) 18);
        assertThat(dismissed.asRejection()).isEqualTo(Event.Rejected.notAllowed(0, DENIAL));
    }

    @Test
    void onlyADenialTellsARoleOrALimitFromTheEnginesReasons() {
        List<Event.Rejected> refusals = List.of(
                Event.Rejected.notAllowed(0, DENIAL),
                Event.Rejected.atLimit(0, DENIAL),
                new Event.Rejected(0, Rejection.INVALID_NAME),
                new Event.Rejected(0, Rejection.TOO_MANY_CLAIMS));
        assertThat(refusals).map(Event.Rejected::isNotAllowed).containsExactly(true, false, false, false);
        assertThat(refusals).map(Event.Rejected::isAtLimit).containsExactly(false, true, false, false);
    }

    private static void assertAppended(Response released, Response denied) {
        assertThat(read(released)).containsExactly(released);
        assertThat(read(denied)).containsExactly(denied);
        assertThat(body(denied)).startsWith(body(released));
    }

    private static Response told(Event event) {
        return new Response.EngineEvent(1, event);
    }

    private static List<Response> read(Response response) {
        return ServerFrame.read(frame(response), 0).responses();
    }

    /** Returns the type and the fields of a response. */
    private static byte[] body(Response response) {
        ByteReader in = frame(response);
        in.readNumber();
        in.readNumber();
        ByteReader part = in.readPart();
        byte[] bytes = new byte[part.remaining()];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) part.readByte();
        }
        return bytes;
    }

    private static ByteReader frame(Response response) {
        ByteWriter out = new ByteWriter();
        int begin = ServerFrame.begin(0, out);
        ServerFrame.write(response, out);
        ServerFrame.end(begin, out);
        byte[] bytes = out.toByteArray();
        return new ByteReader(Arrays.copyOfRange(bytes, NativeProtocol.LENGTH_BYTES, bytes.length));
    }
}
