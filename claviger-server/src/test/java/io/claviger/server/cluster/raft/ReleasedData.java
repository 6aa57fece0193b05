package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.commons.io.FileUtils;

/** The data directories that a release wrote. */
final class ReleasedData {
    private static final Path RELEASED = Path.of("../lab/compatibility/released-data/d9fb36b6");

    private ReleasedData() {}

    /** Replaces the content of a folder by a fixture. Its data directories are in {@code data}. */
    static void unpack(String fixture, Path folder) throws IOException {
        unpack(RELEASED.resolve(fixture), folder);
    }

    /** Does the same with the fixture in any directory. */
    static void unpack(Path fixture, Path folder) throws IOException {
        FileUtils.cleanDirectory(folder.toFile());
        String archive = fixture.resolve("data.tar.xz").toString();
        Program.Result tar = Program.of(
                        "tar",
                        "-xJf",
                        archive,
                        "--no-same-owner",
                        "--exclude=reserve",
                        "--exclude=next",
                        "-C",
                        folder.toString())
                .mergeErr()
                .run();
        assertThat(tar.out()).isEmpty();
        assertThat(tar.status()).isZero();
    }
}
