package io.claviger.server.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.SnapshotCopierOptions;
import com.alipay.sofa.jraft.rpc.RaftClientService;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import com.alipay.sofa.jraft.rpc.RpcResponseClosure;
import com.alipay.sofa.jraft.storage.FileService;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotCopier;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import com.alipay.sofa.jraft.util.Endpoint;
import com.google.protobuf.Message;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies a snapshot from one directory to another, with JRaft's own copier. */
class SnapshotFilesTest {
    @TempDir
    Path folder;

    SnapshotFilesTest() {
        RaftProcess.prepare();
    }

    private SnapshotFiles withSnapshot(String name, long index) throws IOException {
        SnapshotFiles files = SnapshotFiles.open(folder.resolve(name));
        files.setServerAddr(new Endpoint(name, 1));
        store(files, index, name);
        return files;
    }

    private static void store(SnapshotFiles files, long index, String content) throws IOException {
        try (SnapshotWriter writer = files.create()) {
            Files.writeString(Path.of(writer.getPath(), NodeMachine.FILE), content);
            assertThat(writer.addFile(NodeMachine.FILE)).isTrue();
            writer.saveMeta(SnapshotMeta.newBuilder()
                    .setLastIncludedIndex(index)
                    .setLastIncludedTerm(1)
                    .build());
        }
    }

    @SuppressWarnings("unchecked") // The signature of getFile.
    private static SnapshotCopierOptions copying() {
        RaftClientService leader = (RaftClientService) Proxy.newProxyInstance(
                SnapshotFilesTest.class.getClassLoader(),
                new Class<?>[] {RaftClientService.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("connect")) {
                        return true;
                    }
                    var done = (RpcResponseClosure<Message>) arguments[3];
                    done.setResponse(FileService.getInstance().handleGetFile((GetFileRequest) arguments[1], null));
                    done.run(Status.OK());
                    return null;
                });
        SnapshotCopierOptions options = new SnapshotCopierOptions();
        options.setGroupId(RaftProcess.GROUP);
        options.setRaftClientService(leader);
        options.setNodeOptions(new NodeOptions());
        options.setRaftOptions(new RaftOptions());
        return options;
    }

    private static SnapshotCopier copy(SnapshotFiles from, SnapshotFiles to) throws Exception {
        try (SnapshotReader sent = from.open()) {
            SnapshotCopier copier = Objects.requireNonNull(to.startToCopyFrom(sent.generateURIForCopy(), copying()));
            copier.join();
            return copier;
        }
    }

    private static String newest(SnapshotFiles files) throws IOException {
        try (SnapshotReader reader = files.open()) {
            return UTF_8.decode(SnapshotFiles.read(reader)).toString();
        }
    }

    @Test
    void aReceivedSnapshotReplacesTheLastOne_andIsDeletedAfterTheNextOne() throws Exception {
        SnapshotFiles follower = withSnapshot("follower", 3);
        assertThat(copy(withSnapshot("leader", 7), follower).isOk()).isTrue();
        assertThat(newest(follower)).isEqualTo("leader");
        store(follower, 9, "next");
        assertThat(folder.resolve("follower").toFile().list()).containsExactly("snapshot_9");
    }

    @Test
    void S12_anIncompleteSnapshotDoesNotReplaceTheLastOne_andDoesNotEndTheNode() throws Exception {
        SnapshotFiles follower = withSnapshot("follower", 3);
        SnapshotFiles leader = withSnapshot("leader", 7);
        Files.writeString(folder.resolve("leader/snapshot_7").resolve(NodeMachine.FILE), "lea");
        SnapshotCopier copier = copy(leader, follower);
        assertThat(copier.getRaftError()).isEqualTo(RaftError.EAGAIN);
        assertThat(copier.getReader()).isNull();
        assertThat(newest(follower)).isEqualTo("follower");
    }

    @Test
    void S12_aFileThatCannotBeSyncedIsNoPartOfASnapshot() throws Exception {
        SnapshotWriter writer = withSnapshot("node", 3).create();
        // This device can be read and written, but has no fsync.
        Path link = Files.createSymbolicLink(Path.of(writer.getPath(), NodeMachine.FILE), Path.of("/dev/null"));
        assertThat(writer.addFile(NodeMachine.FILE)).isFalse();
        Files.delete(link);
    }
}
