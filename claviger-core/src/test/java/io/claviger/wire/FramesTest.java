package io.claviger.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.CorruptDataException;
import io.claviger.engine.EndReason;
import io.claviger.engine.Event;
import io.claviger.engine.LockView;
import io.claviger.engine.LossReason;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.RecordView;
import io.claviger.engine.Rejection;
import io.claviger.engine.SessionKind;
import io.claviger.engine.SessionView;
import io.claviger.fixtures.Seed;
import io.claviger.wire.Response.ListeningPort;
import io.claviger.wire.Response.ServerState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the conversion of frames to bytes and back, including the examples in {@code docs/protocol.md}. */
@Tag("random")
class FramesTest {
    private static final Path DOCUMENT = Path.of("../docs/protocol.md");
    private static final Pattern VECTOR = Pattern.compile("(?m)^\\| `([^`]+)` \\| `([0-9a-f ]+)` \\|$");
    private static final int FUZZED = 100_000 * Integer.getInteger("claviger.effort", 1);
    private static final OwnerKey KEY = new OwnerKey(1, 2);
    private static final LockView.ClaimView CLAIM =
            new LockView.ClaimView(KEY, -5, "host pid 7", 1, 1L << 52, 9, Long.MAX_VALUE, true, "job", false, true);

    private static final List<Request> REQUESTS = List.of(
            new Request.Open("secret", 0, "Zo\u00eb"),
            new Request.Attach("", -7, KEY, 3),
            new Request.Administer("p", "maria on bastion"),
            new Request.Apply(7, new Command.Acquire(Origin.NONE, "jobs/nightly", KEY, 1, 1, 0, Command.Waiting.QUEUE)),
            new Request.Apply(0, new Command.RenewSession(Origin.NONE)),
            new Request.Apply(9, new Command.Release(Origin.NONE, KEY)),
            new Request.Apply(9, new Command.Revoke("a", Optional.of(KEY), 1, 2, Command.Urgency.NOW)),
            new Request.Verify(List.of(KEY, KEY)),
            new Request.FindHolders(1, "a"),
            new Request.ReadRecord(2, "k", true),
            new Request.ListRecords(3, "k", "k1", 100),
            new Request.ListLocks(4, "", "a", 1_000, 0),
            new Request.ReadLock(5, "a", 10),
            new Request.ListSessions(6, Long.MIN_VALUE, 1),
            new Request.ReadStatus(7),
            new Request.ReportExit(KEY, 3),
            new Request.ReadHistory(8, "a", 9, 100),
            new Request.CompareStates(10),
            new Request.AcquireDetached(11, KEY, "a", 2, 3, 4, 5, "me", "job", NativeProtocol.MAX_WAIT_NANOS),
            new Request.ReadDetached(12, KEY),
            new Request.RenewDetached(13, KEY, 1),
            new Request.ReleaseDetached(14, KEY, true),
            new Request.ManageNodes(9, "b", "h:1"),
            new Request.ListContendedLocks(4, "a", 1_000));

    private static final List<Response> RESPONSES = List.of(
            new Response.Opened(1, -7, KEY),
            new Response.Accepted(1),
            new Response.Closed(true, "wrong password"),
            new Response.HeartbeatApplied(12),
            new Response.Verified(2, List.of(KEY)),
            new Response.EngineEvent(7, new Event.Granted(3, KEY, "jobs/nightly", 1, 1L << 52, 0)),
            new Response.EngineEvent(0, new Event.Lost(3, KEY, "a", 5, LossReason.REVOKED)),
            new Response.EngineEvent(0, new Event.SessionEnded(3, EndReason.EXPIRED)),
            new Response.EngineEvent(8, new Event.Rejected(3, Rejection.CAPACITY_MISMATCH)),
            new Response.EngineEvent(9, new Event.Revoked("a", 2)),
            new Response.Holders(1, List.of(CLAIM)),
            new Response.Detached(11, Response.Detached.Stage.HELD, 1L << 52, "ci"),
            new Response.Records(2, List.of(new RecordView("k", Bytes.copyOf(new byte[] {0, -1}), 5, 6)), true),
            new Response.Locks(
                    4,
                    List.of(new LockView("a", 2, 1, List.of(CLAIM), List.of(CLAIM, CLAIM), 2)),
                    false,
                    List.of(new Event.Wait("x", "a"))),
            new Response.Sessions(6, List.of(new SessionView(-1, SessionKind.TIMED, "me", 2, 3, 4, 5)), true),
            new Response.Status(
                    7,
                    new ServerState(
                            "0.1",
                            1,
                            "volatile",
                            2,
                            3,
                            4,
                            5,
                            6,
                            7,
                            List.of(new ListeningPort("text", "h:1", 8)),
                            9,
                            10,
                            List.of("disk"))),
            new Response.Nodes(
                    9, List.of(new Response.Node("a", "h:1", "leads", "0.2.0", "abc", true, 7, true, false)), ""),
            new Response.Comparison(10, 7, List.of(new Response.NodeDigest("a", "unknown", "ab", "why")), ""),
            new Response.Nodes(8, List.of(new Response.Node("a", "h:1", "leads")), "no"),
            new Response.History(
                    8, List.of(new HistoryEvent(5, 6, HistoryEvent.Kind.FINISHED, "a", "me", 7, 8, 3, "why")), true));

    private static byte[] bytes(Request... requests) {
        ByteWriter out = new ByteWriter();
        int begin = ClientFrame.begin(3, 2, out);
        for (Request request : requests) {
            ClientFrame.write(request, out);
        }
        ClientFrame.end(begin, out);
        return out.toByteArray();
    }

    private static byte[] bytes(Response... responses) {
        ByteWriter out = new ByteWriter();
        int begin = ServerFrame.begin(3, out);
        for (Response response : responses) {
            ServerFrame.write(response, out);
        }
        ServerFrame.end(begin, out);
        return out.toByteArray();
    }

    private static ByteReader body(byte[] frame) {
        return new ByteReader(Arrays.copyOfRange(frame, NativeProtocol.LENGTH_BYTES, frame.length));
    }

    @Test
    void everyRequestComesBackWithTheOriginOfItsConnection() {
        ClientFrame frame = ClientFrame.read(body(bytes(REQUESTS.toArray(Request[]::new))), 11, 4);
        assertThat(frame.number()).isEqualTo(3);
        assertThat(frame.acknowledged()).isEqualTo(2);
        assertThat(frame.requests()).hasSameSizeAs(REQUESTS);
        for (int i = 0; i < REQUESTS.size(); i++) {
            if (frame.requests().get(i) instanceof Request.Apply apply
                    && apply.command() instanceof Command.ClientCommand command) {
                assertThat(command.origin()).isEqualTo(new Origin(11, 4, apply.sequence(), 2));
            } else {
                assertThat(frame.requests().get(i)).isEqualTo(REQUESTS.get(i));
            }
        }
    }

    @Test
    void everyResponseComesBack() {
        ServerFrame frame = ServerFrame.read(body(bytes(RESPONSES.toArray(Response[]::new))), 3);
        assertThat(frame).isEqualTo(new ServerFrame(3, RESPONSES));
    }

    @Test
    void responsesAndFieldsOfALaterVersionAreSkipped() {
        ByteWriter out = new ByteWriter();
        int begin = ServerFrame.begin(3, out);
        for (int type : new int[] {30, 99}) {
            out.writeNumber(0);
            int part = out.beginPart();
            out.writeByte(type);
            out.writeText("something new");
            out.endPart(part);
        }
        out.writeNumber(0);
        int part = out.beginPart();
        out.writeByte(33);
        out.writeNumber(2);
        out.writeText("a new field of Accepted");
        out.endPart(part);
        ServerFrame.end(begin, out);
        assertThat(ServerFrame.read(body(out.toByteArray()), 3).responses()).containsExactly(new Response.Accepted(2));
    }

    @Test
    void clientsCannotSendCommandsOfTheServer() {
        for (Command command : List.of(
                new Command.Tick(),
                new Command.AttachSession(1, KEY, 2),
                new Command.OpenSession(1, SessionKind.TIMED, 1, KEY, ""))) {
            assertThatThrownBy(() -> ClientFrame.read(body(bytes(new Request.Apply(1, command))), 1, 1))
                    .isInstanceOf(CorruptDataException.class)
                    .hasMessageContaining("no client may send");
        }
    }

    @Test
    void aDetachedLockNeedsALease_andWaitsForALimitedTime() {
        for (Request request : List.of(
                new Request.AcquireDetached(1, KEY, "a", 1, 1, 0, 0, "", "", 0),
                new Request.AcquireDetached(1, KEY, "a", 1, 1, 1, 0, "", "", -1),
                new Request.AcquireDetached(1, KEY, "a", 1, 1, 1, 0, "", "", NativeProtocol.MAX_WAIT_NANOS + 1),
                new Request.RenewDetached(1, KEY, 0))) {
            assertThatThrownBy(() -> ClientFrame.read(body(bytes(request)), 0, 0))
                    .isInstanceOf(CorruptDataException.class)
                    .hasMessageMatching("a detached lock without a lease|a wait of .*");
        }
    }

    /** Any bytes result in a frame or in a {@link CorruptDataException}, quickly and with little memory. */
    @Test
    @ExtendWith(Seed.class)
    void anyBytesAtAllAreReadOrRefused() {
        Random random = new Random(Seed.VALUE);
        int read = 0;
        for (int i = 0; i < FUZZED; i++) {
            byte[] frame = random.nextBoolean()
                    ? bytes(
                            REQUESTS.get(random.nextInt(REQUESTS.size())),
                            REQUESTS.get(random.nextInt(REQUESTS.size())))
                    : bytes(RESPONSES.get(random.nextInt(RESPONSES.size())));
            for (int changes = random.nextInt(4); changes >= 0; changes--) {
                frame[random.nextInt(frame.length)] = (byte) random.nextInt();
            }
            try {
                ClientFrame.read(body(frame), 1, 1);
                read++;
            } catch (CorruptDataException refused) {
                assertThat(refused).hasMessageNotContaining("null");
            } catch (RuntimeException | Error unexpected) {
                throw new AssertionError("frame " + i, unexpected);
            }
            try {
                ServerFrame.read(body(frame), 1);
                read++;
            } catch (CorruptDataException refused) {
                assertThat(refused).hasMessageNotContaining("null");
            } catch (RuntimeException | Error unexpected) {
                throw new AssertionError("frame " + i, unexpected);
            }
        }
        assertThat(read).as("mutations that are still frames").isPositive();
    }

    /**
     * The document shows the bytes of some frames with a single request or response. The lists above contain the same
     * objects.
     */
    @Test
    void theDocumentShowsTheseBytes() throws IOException {
        Matcher vectors = VECTOR.matcher(Files.readString(DOCUMENT));
        int found = 0;
        while (vectors.find()) {
            byte[] shown = HexFormat.of().parseHex(vectors.group(2).replace(" ", ""));
            assertThat(vector(vectors.group(1))).as(vectors.group(1)).isEqualTo(shown);
            found++;
        }
        assertThat(found).as("test vectors").isEqualTo(7);
    }

    private static byte[] vector(String name) {
        return switch (name) {
            case "Open" -> bytes(REQUESTS.get(0));
            case "Acquire" -> bytes(REQUESTS.get(3));
            case "Heartbeat" -> bytes(REQUESTS.get(4));
            case "ReportExit" -> bytes(REQUESTS.get(15));
            case "Opened" -> bytes(RESPONSES.get(0));
            case "Granted" -> bytes(RESPONSES.get(5));
            case "Closed" -> bytes(RESPONSES.get(2));
            default -> throw new AssertionError("unknown test vector " + name);
        };
    }
}
