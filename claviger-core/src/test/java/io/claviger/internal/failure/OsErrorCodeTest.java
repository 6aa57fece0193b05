package io.claviger.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;

import java.net.BindException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the translation with the messages of the JDK that runs the tests. */
class OsErrorCodeTest {
    @TempDir
    Path directory;

    @Test
    void aSocketWithoutAServer() throws Exception {
        UnixDomainSocketAddress address = UnixDomainSocketAddress.of(directory.resolve("socket"));
        ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address).close();

        assertThat(OsErrorCode.of(
                        catchIOException(() -> SocketChannel.open(address).close())))
                .isEqualTo(OsErrorCode.CONNECTION_REFUSED);
    }

    @Test
    void aPipeWithoutAReader() throws Exception {
        Pipe pipe = Pipe.open();
        pipe.source().close();
        try (Pipe.SinkChannel sink = pipe.sink()) {
            assertThat(OsErrorCode.of(catchIOException(() -> sink.write(ByteBuffer.allocate(1)))))
                    .isEqualTo(OsErrorCode.BROKEN_PIPE);
        }
    }

    @Test
    void aMissingProgram() {
        ProcessBuilder missing = new ProcessBuilder(directory.resolve("none").toString());

        assertThat(OsErrorCode.of(catchIOException(missing::start))).isEqualTo(OsErrorCode.NO_SUCH_PROGRAM);
    }

    @Test
    void anAddressOfAnotherHostDiffersFromOneInUse() {
        assertThat(OsErrorCode.of(new BindException("Cannot assign requested address")))
                .isEqualTo(OsErrorCode.ADDRESS_NOT_AVAILABLE);
        assertThat(OsErrorCode.of(new BindException("Address already in use"))).isEqualTo(OsErrorCode.OTHER);
    }
}
