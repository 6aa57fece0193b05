package io.claviger.server.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.SnapshotCopierOptions;
import com.alipay.sofa.jraft.rpc.RaftClientService;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileResponse;
import com.alipay.sofa.jraft.rpc.RpcResponseClosure;
import com.alipay.sofa.jraft.storage.FileService;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotCopier;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.util.Endpoint;
import com.google.protobuf.Message;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.log.WriteAheadLog;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Copies a snapshot from one directory to another, with JRaft's own copier. */
class RaftSnapshotStorageTest {
    @TempDir
    Path folder;

    RaftSnapshotStorageTest() {
        JRaftGlobalSettings.prepare();
    }

    private RaftSnapshotStorage withSnapshot(String name, long index) throws IOException {
        RaftSnapshotStorage files = open(name, 1);
        files.setServerAddr(new Endpoint(name, 1));
        store(files, index, name);
        return files;
    }

    private RaftSnapshotStorage open(String name, long firstEntry) throws IOException {
        return RaftSnapshotStorage.open(folder.resolve(name), firstEntry, Runnable::run, SnapshotStep.Listener.NONE);
    }

    private static void store(RaftSnapshotStorage files, long index, String content) throws IOException {
        SnapshotMeta meta = SnapshotMeta.newBuilder()
                .setLastIncludedIndex(index)
                .setLastIncludedTerm(1)
                .addPeers("a-1@host:1")
                .build();
        SnapshotDraft draft = files.create();
        draft.write(meta, out -> out.write(content.getBytes(UTF_8)));
        files.store(draft);
    }

    @SuppressWarnings("unchecked") // The signature of getFile.
    private static SnapshotCopierOptions copying() {
        RaftClientService leader = (RaftClientService) Proxy.newProxyInstance(
                RaftSnapshotStorageTest.class.getClassLoader(),
                new Class<?>[] {RaftClientService.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("connect")) {
                        return true;
                    }
                    var done = (RpcResponseClosure<Message>) arguments[3];
                    Message response = FileService.getInstance().handleGetFile((GetFileRequest) arguments[1], null);
                    done.setResponse(response);
                    boolean isError = ((GetFileResponse) response).hasErrorResponse();
                    done.run(isError ? new Status(RaftError.ECANCELED, "no second attempt") : Status.OK());
                    return null;
                });
        SnapshotCopierOptions options = new SnapshotCopierOptions();
        options.setGroupId(JRaftGlobalSettings.GROUP);
        options.setRaftClientService(leader);
        options.setNodeOptions(new NodeOptions());
        options.setRaftOptions(new RaftOptions());
        return options;
    }

    private static SnapshotCopier copy(RaftSnapshotStorage from, RaftSnapshotStorage to) throws Exception {
        try (SnapshotReader sent = Objects.requireNonNull(from.open())) {
            SnapshotCopier copier = Objects.requireNonNull(to.startToCopyFrom(sent.generateURIForCopy(), copying()));
            copier.join();
            return copier;
        }
    }

    private static String newest(RaftSnapshotStorage files) throws IOException {
        try (SnapshotReader reader = Objects.requireNonNull(files.open())) {
            return UTF_8.decode(RaftSnapshotStorage.read(reader)).toString();
        }
    }

    @Test
    void aReceivedSnapshotReplacesTheLastOne_andIsDeletedAfterTheNextOne() throws Exception {
        RaftSnapshotStorage follower = withSnapshot("follower", 3);
        assertThat(copy(withSnapshot("leader", 7), follower).isOk()).isTrue();
        assertThat(newest(follower)).isEqualTo("leader");
        store(follower, 9, "next");
        follower.deleteFormer();
        assertThat(folder.resolve("follower").toFile().list()).containsExactly("snapshot_9");
    }

    @Test
    void writtenAndReceivedSnapshotsArePrivate() throws Exception {
        assertThat(copy(withSnapshot("leader", 9), open("follower", 1)).isOk()).isTrue();

        try (Stream<Path> walk = Files.walk(folder)) {
            assertThat(walk.skip(1))
                    .hasSize(10)
                    .allSatisfy(file -> assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                            .as("%s", file)
                            .endsWith("------"));
        }
    }

    @Test
    void theSpaceOfAFormerSnapshotIsFreeBeforeTheNextOneBegins() throws Exception {
        RaftSnapshotStorage files =
                RaftSnapshotStorage.open(folder.resolve("node"), 1, never -> {}, SnapshotStep.Listener.NONE);
        store(files, 3, "former");
        store(files, 9, "newest");
        files.deleteFormer();
        assertThat(folder.resolve("node").toFile().list()).containsExactly("snapshot_9");
    }

    @Test
    void S12_aSnapshotThatHasReplacedTheLastOneIsLoaded_thoughANewLeaderCancelsTheDownload() throws Exception {
        RaftSnapshotStorage follower = withSnapshot("follower", 3);
        try (SnapshotReader sent =
                Objects.requireNonNull(withSnapshot("leader", 7).open())) {
            SnapshotCopier copier =
                    Objects.requireNonNull(follower.startToCopyFrom(sent.generateURIForCopy(), copying()));
            copier.join();
            copier.cancel();
            copier.join();
            assertThat(copier.isOk()).isTrue();
            assertThat(copier.getReader().load().getLastIncludedIndex()).isEqualTo(7);
        }
    }

    @Test
    void S12_anIncompleteSnapshotDoesNotReplaceTheLastOne_andDoesNotEndTheNode() throws Exception {
        RaftSnapshotStorage follower = withSnapshot("follower", 3);
        RaftSnapshotStorage leader = withSnapshot("leader", 7);
        Files.writeString(folder.resolve("leader/snapshot_7").resolve(RaftStateMachine.STATE_FILE), "lea");
        SnapshotCopier copier = copy(leader, follower);
        assertThat(copier.getRaftError()).isEqualTo(RaftError.EAGAIN);
        assertThat(copier.getReader()).isNull();
        assertThat(newest(follower)).isEqualTo("follower");
    }

    @Test
    void S12_anOlderSnapshotDoesNotReplaceTheLastOne() throws Exception {
        RaftSnapshotStorage follower = withSnapshot("follower", 9);
        assertThat(copy(withSnapshot("leader", 7), follower).isOk()).isFalse();
        assertThatThrownBy(() -> store(follower, 8, "own")).hasMessageContaining("is not newer");
        assertThat(newest(follower)).isEqualTo("follower");
    }

    @Test
    void S12_noChangedBitOfAnyFileGivesAnotherSnapshot() throws Exception {
        SnapshotMeta meta = withSnapshot("node", 3).newest().orElseThrow();
        Path snapshot = folder.resolve("node/snapshot_3");
        for (File file : snapshot.toFile().listFiles()) {
            byte[] content = Files.readAllBytes(file.toPath());
            for (int at = 0; at < content.length; at++) {
                byte[] changed = content.clone();
                changed[at] ^= (byte) (1 << (at % 8));
                Files.write(file.toPath(), changed);
                try {
                    VerifiedSnapshot found = VerifiedSnapshot.check(snapshot);
                    assertThat(file).hasName("__raft_snapshot_meta");
                    assertThat(found.meta()).isEqualTo(meta);
                } catch (CorruptDataException | NoSuchFileException noticed) {
                    assertThat(noticed).hasMessageContaining("snapshot_3");
                }
            }
            Files.write(file.toPath(), content);
        }
    }

    @Test
    void S12_aSnapshotUnderAnotherIndexDoesNotOpen() throws Exception {
        withSnapshot("node", 9);
        Files.move(folder.resolve("node/snapshot_9"), folder.resolve("node/snapshot_4"));
        assertThatThrownBy(() -> open("node", 5)).hasMessageContaining("contains the snapshot of entry 9");
    }

    @Test
    void S12_aNodeGoesBackToTheFormerSnapshot_onlyIfItsJournalContinuesThatOne() throws Exception {
        store(withSnapshot("node", 3), 9, "next");
        Files.writeString(folder.resolve("node/snapshot_9/state"), "nest");
        assertThatThrownBy(() -> open("node", 5)).hasMessageContaining("snapshot_9/state is damaged");
        assertThat(newest(open("node", 4))).isEqualTo("node");
        assertThatThrownBy(() -> open("node", 5)).hasMessageContaining("entry 4 is missing");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void S12_anInterruptedRepairIsNotUsed_andCanBeRepeated(int replacedFiles) throws Exception {
        AtomicInteger left = new AtomicInteger(replacedFiles);
        RaftSnapshotStorage files = RaftSnapshotStorage.open(folder.resolve("node"), 1, Runnable::run, step -> {
            if (step == SnapshotStep.REPLACE && left.getAndDecrement() == 0) {
                throw new IOException("No space left on device");
            }
        });
        store(files, 3, "state");
        for (File file : folder.resolve("node/snapshot_3").toFile().listFiles()) {
            Files.writeString(file.toPath(), "damaged");
        }
        try (PinnedSnapshotReader damaged = Objects.requireNonNull(files.open())) {
            WriteAheadLog.SnapshotContent state = out -> out.write("state".getBytes(UTF_8));
            assertThatThrownBy(() -> files.repair(damaged.snapshot(), state)).hasMessageContaining("No space");
            assertThatThrownBy(() -> newest(files)).hasMessageContaining("is damaged");
            assertThatThrownBy(() -> open("node", 4)).hasMessageContaining("is damaged");

            files.repair(damaged.snapshot(), state);
        }
        assertThat(files.isDamaged()).isFalse();
        assertThat(newest(open("node", 4))).isEqualTo("state");
    }

    @Test
    void S12_aSnapshotWithALabelOfFormat1Opens() throws Exception {
        VerifiedSnapshot stored = VerifiedSnapshot.check(Path.of("src/test/resources/directories/label-1/snapshot_7"));
        assertThat(stored.description().listFiles()).contains(VerifiedSnapshot.LABEL);
        assertThat(stored.index()).isEqualTo(7);
    }

    @Test
    void S12_aFileThatCannotBeSyncedIsNoPartOfASnapshot() throws Exception {
        SnapshotDraft writer = withSnapshot("node", 3).create();
        assertThat(writer.prepare()).isTrue();
        // This device can be read and written, but has no fsync.
        Path link =
                Files.createSymbolicLink(Path.of(writer.getPath(), RaftStateMachine.STATE_FILE), Path.of("/dev/null"));
        assertThat(writer.addFile(RaftStateMachine.STATE_FILE)).isFalse();
        Files.delete(link);
    }

    @Test
    void L23_aSnapshotThatCannotBeOpenedIsNotDamaged_andIsNotDeleted() throws Exception {
        RaftSnapshotStorage files = withSnapshot("node", 3);
        Path state = folder.resolve("node/snapshot_3/state");
        Path moved = Files.move(state, folder.resolve("moved"));
        // Unlike a permission, a loop of links also stops root.
        Files.createSymbolicLink(state, state);

        assertThatIOException().isThrownBy(() -> newest(files)).withMessageNotContaining("damaged");
        assertThat(files.isDamaged()).isFalse();
        assertThatIOException().isThrownBy(() -> open("node", 1)).withMessageContaining("cannot be read");

        Files.delete(state);
        Files.move(moved, state);
        assertThat(newest(open("node", 1))).isEqualTo("node");
    }

    @Test
    void aBadSectorIsDamage() throws Exception {
        assertThat(RefCountedSnapshot.damageOf(folder, new IOException("Input/output error")))
                .hasMessageContaining("is damaged");
    }
}
