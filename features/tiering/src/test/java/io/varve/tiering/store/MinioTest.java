// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.tiering.check.CheckedStore;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The S3 store against MinIO on loopback. */
@Tag("slow")
class MinioTest extends ObjectStoreContract {
    private static final AtomicInteger PREFIXES = new AtomicInteger();
    private static final String USER = "varve";
    private static final String SECRET = "the-secret";

    private static Process server;
    private static URI endpoint;

    private final ThreadedStore store = open();

    @BeforeAll
    static void startServer(@TempDir Path directory) throws Exception {
        assumeTrue(
                new ProcessBuilder("sh", "-c", "command -v minio").start().waitFor() == 0,
                "skipped: minio is not on the PATH; dev/checks/tools.sh installs it from conda-forge");
        System.setProperty("aws.disableEc2Metadata", "true");
        endpoint = URI.create("http://127.0.0.1:" + SeaweedFsTest.freePorts(1)[0]);
        Files.createDirectories(directory.resolve("data/varve")); // MinIO takes the directory for a bucket.
        ProcessBuilder minio = new ProcessBuilder(
                        "minio", "server", "--quiet", "--address", endpoint.getAuthority(), "data")
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("minio.log").toFile());
        minio.environment().keySet().retainAll(Set.of("PATH"));
        minio.environment().putAll(Map.of("HOME", directory.toString(), "MINIO_UPDATE", "off", "MINIO_BROWSER", "off"));
        minio.environment().putAll(Map.of("MINIO_ROOT_USER", USER, "MINIO_ROOT_PASSWORD", SECRET));
        server = minio.start();
        try (ThreadedStore first = open()) {
            Awaitility.await()
                    .atMost(Duration.ofMinutes(2))
                    .untilAsserted(
                            () -> assertThat(first.put("ready", bytes("ready"))).succeedsWithin(Duration.ofMinutes(1)));
        }
    }

    @AfterAll
    static void stopServer() throws InterruptedException {
        if (server != null) {
            server.destroyForcibly().waitFor();
        }
    }

    private static ThreadedStore open() {
        URI url = URI.create("s3://varve/a%20cluster/" + PREFIXES.incrementAndGet());
        return ThreadedStore.open(
                new StoreSettings(url, endpoint, "us-east-1", true, USER, SECRET, null, null),
                UnpooledByteBufAllocator.DEFAULT);
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Override
    ObjectStore store() {
        return store;
    }

    @Test
    void shouldPassTheProbeAlthoughARefusedConditionClosesTheConnection() {
        UUID id = new UUID(1, 1);
        for (int node = 0; node < 10; node++) {
            assertThat(new CheckedStore(store, Optional::empty).identify(id).join())
                    .isEqualTo(id);
        }
        assertThat(store.list("", null).join().entries())
                .extracting(ObjectStore.Listed::key)
                .containsExactly("store");
    }
}
