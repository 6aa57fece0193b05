package io.claviger.server.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.alipay.sofa.jraft.entity.LogId;
import io.claviger.internal.text.UrlEncodedFields;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerQuery;
import io.claviger.server.cluster.port.PeerQuery.TextCodec;
import io.claviger.server.cluster.port.PeerQueryDispatcher;
import io.claviger.server.cluster.raft.DigestComparison.MemberDigest;
import io.claviger.server.durable.ReplayedState;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Collects the state digests of all members for the leader, and handles the leader's queries on each member. Nothing is
 * written to the log, so nodes of any version can be members. Thread-safe.
 *
 * <p>Each query names its member. So a node of another cluster, or one with a new data directory at the same address,
 * is never compared.
 */
final class StateDigestCollector {

    private static final int FORMAT = 1;
    private static final int PREPARE_SECONDS = 5;
    private static final int DIGEST_SECONDS = 120;
    private static final TextCodec<UrlEncodedFields> FIELDS =
            new TextCodec<>(UrlEncodedFields::encoded, text -> UrlEncodedFields.read(text.getBytes(UTF_8), FORMAT));
    private static final PeerQuery<UrlEncodedFields, UrlEncodedFields> QUERY =
            new PeerQuery<>("digest ", DIGEST_SECONDS, FIELDS, FIELDS);
    private static final String OTHER_VERSION = "its version of Claviger cannot compute this digest";
    private static final String STEP = "step";
    private static final String PEER = "peer";
    private static final String INDEX = "index";
    private static final String TERM = "term";
    private static final String VERSION = "version";
    private static final String DIGEST = "digest";
    private static final String PREPARE = "prepare";
    private static final String REFUSAL = "refusal";
    private static final Executor THREADS =
            Executors.newCachedThreadPool(new DefaultThreadFactory("claviger-digest", true));

    private final String self;
    private final RaftLog raftLog;

    /** The earliest entry for which a member can compute a digest, or the reason why it cannot. */
    private record PrepareResult(Member member, LogId earliest, String refusal) {}

    /** Creates the collector of the member with the id {@code self}. */
    StateDigestCollector(String self, RaftLog raftLog) {
        this.self = self;
        this.raftLog = raftLog;
        raftLog.queries().register(QUERY, this::handleOrRefuse);
    }

    /** Returns the digests of all members after a recent entry. <b>Blocks</b>, for about two minutes at most. */
    DigestComparison collect() {
        List<Member> members = raftLog.members().stream()
                .sorted(Comparator.comparing(Member::node))
                .toList();
        List<PrepareResult> prepared = inParallel(members, this::prepare);
        LogId last = Stream.concat(
                        Stream.of(raftLog.lastCommitted()), prepared.stream().map(PrepareResult::earliest))
                .max(Comparator.comparingLong(LogId::getIndex))
                .orElseThrow();
        return new DigestComparison(last.getIndex(), inParallel(prepared, node -> digest(node, last)));
    }

    private static <T, R> List<R> inParallel(List<T> nodes, Function<T, R> step) {
        List<CompletableFuture<R>> begun = nodes.stream()
                .map(node -> CompletableFuture.supplyAsync(() -> step.apply(node), THREADS))
                .toList();
        return begun.stream().map(CompletableFuture::join).toList();
    }

    private PrepareResult prepare(Member member) {
        try {
            UrlEncodedFields response = query(member, fields().add(STEP, PREPARE), PREPARE_SECONDS);
            return new PrepareResult(member, entryOf(response), "");
        } catch (IOException | IllegalArgumentException unable) {
            return new PrepareResult(member, new LogId(0, 0), reason(unable));
        }
    }

    private MemberDigest digest(PrepareResult node, LogId last) {
        if (!node.refusal.isEmpty()) {
            return new MemberDigest(node.member, "", node.refusal);
        }
        try {
            UrlEncodedFields response = query(node.member, fieldsOf(last).add(STEP, DIGEST), DIGEST_SECONDS);
            return new MemberDigest(node.member, response.text(DIGEST), "");
        } catch (IOException | IllegalArgumentException unable) {
            return new MemberDigest(node.member, "", reason(unable));
        }
    }

    /**
     * Queries a member. The leader queries itself through its port too, so that its own disk cannot block it for ever.
     */
    private UrlEncodedFields query(Member member, UrlEncodedFields query, int seconds) throws IOException {
        UrlEncodedFields response;
        try {
            response = raftLog.queries()
                    .query(member.address(), QUERY.withTimeout(seconds), query.add(PEER, member.peer()));
        } catch (PeerQueryDispatcher.VersionMismatchException unknown) {
            throw new IOException(OTHER_VERSION, unknown);
        } catch (IOException silent) {
            throw new IOException("it does not answer", silent);
        }
        requireSameVersion(response);
        if (response.optional(REFUSAL).isPresent()) {
            throw new IOException(response.text(REFUSAL));
        }
        return response;
    }

    private UrlEncodedFields handleOrRefuse(UrlEncodedFields query) {
        try {
            requireSameVersion(query);
            return handle(query);
        } catch (IOException | InterruptedException | RuntimeException unable) {
            return fields().add(REFUSAL, reason(unable));
        }
    }

    private UrlEncodedFields handle(UrlEncodedFields query) throws IOException, InterruptedException {
        if (!query.text(PEER).equals(self)) {
            throw new IOException("it does not have the data directory of this member");
        }
        return query.text(STEP).equals(PREPARE)
                ? fieldsOf(raftLog.digests().prepare())
                : fields().add(DIGEST, raftLog.digests().digestAfter(entryOf(query)));
    }

    private static String reason(Throwable unable) {
        return Objects.requireNonNullElse(unable.getMessage(), unable.toString());
    }

    private static UrlEncodedFields fields() {
        return UrlEncodedFields.ofFormat(FORMAT).add(VERSION, ReplayedState.DIGEST_VERSION);
    }

    private static void requireSameVersion(UrlEncodedFields fields) throws IOException {
        if (!fields.text(VERSION).equals(ReplayedState.DIGEST_VERSION)) {
            throw new IOException(OTHER_VERSION);
        }
    }

    private static UrlEncodedFields fieldsOf(LogId entry) {
        return fields().add(INDEX, entry.getIndex()).add(TERM, entry.getTerm());
    }

    private static LogId entryOf(UrlEncodedFields fields) {
        return new LogId(fields.number(INDEX), fields.number(TERM));
    }
}
