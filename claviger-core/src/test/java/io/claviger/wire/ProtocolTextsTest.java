package io.claviger.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.internal.text.ClientLabel;
import io.claviger.wire.ProtocolTexts.AddressLabel;
import io.claviger.wire.ProtocolTexts.Durability;
import io.claviger.wire.ProtocolTexts.IdentifiedLabel;
import io.claviger.wire.ProtocolTexts.PasswordRefusal;
import io.claviger.wire.ProtocolTexts.ProcessLabel;
import io.claviger.wire.Request.ManageNodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Pins the texts that released programs read. A failure here means that such a program would break. */
class ProtocolTextsTest {
    /** Each released text, with the text that is written today. */
    private static final Map<String, String> RELEASED = Map.ofEntries(
            Map.entry("err,too many connections", ProtocolTexts.TOO_MANY_CONNECTIONS),
            Map.entry("a password is required", PasswordRefusal.MISSING.text()),
            Map.entry("wrong password", PasswordRefusal.WRONG.text()),
            Map.entry(
                    "too many attempts with a wrong password; try again later",
                    PasswordRefusal.TOO_MANY_ATTEMPTS.text()),
            Map.entry("TITLE: EXPLANATION", ProtocolTexts.outage("TITLE", "EXPLANATION")),
            Map.entry("volatile", Durability.VOLATILE.text()),
            Map.entry("durable", Durability.DURABLE.text()),
            Map.entry("replicated", Durability.REPLICATED.text()),
            Map.entry("database", Durability.DATABASE.text()),
            Map.entry("database without fsync", Durability.DATABASE_WITHOUT_FSYNC.text()),
            Map.entry("PostgreSQL VERSION, schema 3", ProtocolTexts.databaseVersion("VERSION", 3)),
            Map.entry("leads", ProtocolTexts.memberState(true)),
            Map.entry("follows", ProtocolTexts.memberState(false)),
            Map.entry("follows, disk full", ProtocolTexts.withFault("follows", ProtocolTexts.DISK_FULL)),
            Map.entry("follows, disk hangs", ProtocolTexts.withFault("follows", ProtocolTexts.DISK_HANGS)),
            Map.entry("leads, state differs", ProtocolTexts.withFault("leads", ProtocolTexts.STATE_DIFFERS)),
            Map.entry("joins: PROGRESS", ProtocolTexts.joiningState("PROGRESS")),
            Map.entry("lead:NODE", ManageNodes.lead(1, "NODE").node()),
            Map.entry("there is no node 'NODE'", ProtocolTexts.unknownNode("NODE")),
            Map.entry(". First run: claviger cluster lead NODE", ProtocolTexts.leadFirst("NODE")),
            Map.entry("members changed: CHANGE", ProtocolTexts.membersChanged("CHANGE")),
            Map.entry("(hidden)", ProtocolTexts.HIDDEN_NAME),
            Map.entry("IDENTITY: LABEL", new IdentifiedLabel("IDENTITY", "LABEL").text()),
            Map.entry("USER@HOST pid 4711 PROGRAM", labelOfThisProcess("PROGRAM")),
            Map.entry("USER@HOST pid 4711 claviger run PROGRAM", labelOfThisProcess("claviger run PROGRAM")),
            Map.entry("LDLM client ADDRESS", ProtocolTexts.ldlmLabel("ADDRESS")),
            Map.entry("LDLM REST client at ADDRESS", ProtocolTexts.ldlmRestLabel("ADDRESS")),
            Map.entry("HTTP client at ADDRESS", ProtocolTexts.httpLabel("ADDRESS")),
            Map.entry("client at ADDRESS", ProtocolTexts.unknownClientLabel("ADDRESS")),
            Map.entry("too many connections", ProtocolTexts.CONNECTION_LIMIT),
            Map.entry("Nothing was changed", ProtocolTexts.NOTHING_CHANGED));

    @Test
    void everyTextIsWrittenAsItWasReleased() {
        assertThat(RELEASED)
                .allSatisfy((released, written) -> assertThat(written).isEqualTo(released));
    }

    @Test
    void theManualListsExactlyTheseTexts() throws IOException {
        String page = Files.readString(Path.of("../docs/protocol.md"));
        String section = page.split("## Fixed texts", -1)[1].split("\n## ", -1)[0];
        Stream<String> listed = section.lines()
                .filter(line -> line.startsWith("|"))
                .flatMap(row -> Pattern.compile("`([^`]+)`")
                        .matcher(row.split("\\|", -1)[2])
                        .results())
                .map(quoted -> quoted.group(1));

        assertThat(listed).containsExactlyInAnyOrderElementsOf(RELEASED.keySet());
    }

    @Test
    void refusalsOfAConnectionAreRead() {
        for (PasswordRefusal refusal : PasswordRefusal.values()) {
            assertThat(PasswordRefusal.of(new Response.Closed(true, refusal.text())))
                    .contains(refusal);
        }
        assertThat(PasswordRefusal.of(new Response.Closed(false, "no leader: node password-1 waits")))
                .isEmpty();
        assertThat(ProtocolTexts.isTooManyConnections(US_ASCII.encode("err,too many connections\n")))
                .isTrue();
        assertThat(ProtocolTexts.isTooManyConnections(US_ASCII.encode("err,too")))
                .isTrue();
        assertThat(ProtocolTexts.isTooManyConnections(US_ASCII.encode("err,wrong password\n")))
                .isFalse();
    }

    @Test
    void aStatusIsRead() {
        assertThat(ProtocolTexts.schemaVersionIn("PostgreSQL 17.2, schema 12")).hasValue(12);
        assertThat(ProtocolTexts.schemaVersionIn("0.2.0")).isEmpty();
        assertThat(Durability.DATABASE.is("database")).isTrue();
        assertThat(Durability.DATABASE.is("database without fsync")).isFalse();
    }

    @Test
    void statesOfNodesAreRead() {
        List<String> states = List.of("leads", "leads, disk full", "follows", "follows, disk hangs", "has no leader");

        assertThat(states).filteredOn(ProtocolTexts::isLeader).containsExactly("leads", "leads, disk full");
        assertThat(states).filteredOn(ProtocolTexts::isFaultless).containsExactly("leads", "follows");
        assertThat(ProtocolTexts.progressIn("joins: 3 entries to go")).contains("3 entries to go");
        assertThat(ProtocolTexts.progressIn("follows")).isEmpty();
    }

    @Test
    void changesOfMembersAreRead() {
        assertThat(ProtocolTexts.successorIn(nodes("node 'a' leads the cluster. First run: claviger cluster lead ab")))
                .contains("ab");
        assertThat(ProtocolTexts.successorIn(nodes("a cluster needs 3 nodes"))).isEmpty();
        assertThat(ManageNodes.remove(1, "lead:b").nextLeader()).contains("b");
        assertThat(ManageNodes.remove(1, "b").nextLeader()).isEmpty();

        assertThat(elected("members changed: removed b").title()).isEqualTo("Changed");
        assertThat(elected("leads the cluster now").title()).isEqualTo("Elected");
    }

    @Test
    void labelsAreRead() {
        assertThat(ProcessLabel.parse("ada@db1 pid 4711 claviger run backup.sh"))
                .contains(new ProcessLabel(Optional.of("ada"), "db1", 4711, "backup.sh"));
        assertThat(ProcessLabel.parse("db1 pid 1 app")).contains(new ProcessLabel(Optional.empty(), "db1", 1, "app"));
        assertThat(ProcessLabel.parse("payroll")).isEmpty();
        assertThat(IdentifiedLabel.parse("billing: ops: x")).contains(new IdentifiedLabel("billing", "ops: x"));
        assertThat(IdentifiedLabel.parse("root@db1 pid 1 echo: x")).isEmpty();
        assertThat(IdentifiedLabel.identityIn(new IdentifiedLabel("billing", "").text()))
                .isEqualTo("billing");
        assertThat(AddressLabel.parse("HTTP client at 10.0.0.7")).contains(new AddressLabel("HTTP client", "10.0.0.7"));
        assertThat(ProtocolTexts.addressInLdlmLabel("LDLM client 10.0.0.7:1")).contains("10.0.0.7:1");
        assertThat(List.of("LDLM client", "ci: LDLM REST client at ::1", "HTTP client at ::1", "my LDLM client"))
                .filteredOn(ProtocolTexts::isLdlmClient)
                .containsExactly("LDLM client", "ci: LDLM REST client at ::1");
    }

    private static String labelOfThisProcess(String program) {
        return ClientLabel.SERVER
                .ofThisProcess(program)
                .replaceFirst("^\\S+@" + Pattern.quote(ClientLabel.host()), "USER@HOST")
                .replace(Long.toString(ProcessHandle.current().pid()), "4711");
    }

    private static Response.Nodes nodes(String problem) {
        return new Response.Nodes(
                1,
                Stream.of("a", "b", "ab")
                        .map(name -> new Response.Node(name, "", ""))
                        .toList(),
                problem);
    }

    private static HistoryEvent elected(String detail) {
        return new HistoryEvent(
                1, 0, HistoryEvent.Kind.ELECTED, "", "a", 0, HistoryEvent.NONE, HistoryEvent.NONE, detail);
    }
}
