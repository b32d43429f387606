// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import static io.varve.tiering.store.StoreAssertions.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.tiering.check.CheckedStore;
import io.varve.tiering.store.StoreException.Kind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The S3 store against a real server on loopback. */
@Tag("slow")
class SeaweedFsTest extends ObjectStoreContract {
    private static final AtomicInteger PREFIXES = new AtomicInteger();

    private static Process server;
    private static int[] ports;
    private static URI endpoint;

    private ThreadedStore store;

    @BeforeAll
    static void startServer(@TempDir Path directory) throws Exception {
        assumeTrue(
                new ProcessBuilder("sh", "-c", "command -v weed").start().waitFor() == 0,
                "skipped: SeaweedFS's weed is not on the PATH; dev/checks/tools.sh installs it from conda-forge");
        System.setProperty("aws.disableEc2Metadata", "true");
        ports = freePorts(8);
        endpoint = URI.create("http://127.0.0.1:" + ports[0]);
        server = start(directory);
        try (ThreadedStore first = open("s3://varve", "key", "secret")) {
            // SeaweedFS creates a bucket at an administrator's first write.
            Awaitility.await()
                    .atMost(Duration.ofMinutes(2))
                    .pollInterval(Duration.ofMillis(500))
                    .untilAsserted(
                            () -> assertThat(first.put("ready", bytes("ready"))).succeedsWithin(Duration.ofMinutes(1)));
        }
    }

    static int[] freePorts(int count) throws IOException {
        ServerSocket[] sockets = new ServerSocket[count];
        int[] free = new int[count];
        for (int i = 0; i < count; i++) {
            sockets[i] = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
            free[i] = sockets[i].getLocalPort();
        }
        for (ServerSocket socket : sockets) {
            socket.close();
        }
        return free;
    }

    private static Process start(Path directory) throws IOException {
        Path identities = Files.writeString(directory.resolve("s3.json"), """
                {"identities": [
                  {"name": "varve", "credentials": [{"accessKey": "key", "secretKey": "secret"}],
                   "actions": ["Admin", "Read", "Write", "List"]},
                  {"name": "reader", "credentials": [{"accessKey": "reader", "secretKey": "secret"}],
                   "actions": ["Read", "List"]}]}
                """);
        ProcessBuilder weed = new ProcessBuilder(
                        "weed",
                        "server",
                        "-dir=" + directory,
                        "-ip=127.0.0.1",
                        "-ip.bind=127.0.0.1",
                        "-master.telemetry=false",
                        "-master.volumeSizeLimitMB=64",
                        "-volume.max=32",
                        "-s3",
                        "-s3.config=" + identities,
                        "-s3.port.iceberg=0",
                        "-s3.localSocket=s3.sock",
                        "-filer.localSocket=filer.sock",
                        "-s3.port=" + ports[0],
                        "-s3.port.grpc=" + ports[1],
                        "-master.port=" + ports[2],
                        "-master.port.grpc=" + ports[3],
                        "-volume.port=" + ports[4],
                        "-volume.port.grpc=" + ports[5],
                        "-filer.port=" + ports[6],
                        "-filer.port.grpc=" + ports[7])
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("weed.log").toFile());
        weed.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
        weed.environment().put("AWS_EC2_METADATA_DISABLED", "true");
        return weed.start();
    }

    @AfterAll
    static void stopServer() throws Exception {
        if (server != null) {
            server.destroyForcibly().waitFor();
            // No option moves these sockets into the test's directory.
            List<String> services = List.of("s3", "master", "volume", "filer");
            for (int i = 0; i < services.size(); i++) {
                Files.deleteIfExists(
                        Path.of("/tmp/seaweedfs-" + services.get(i) + "-grpc-" + ports[2 * i + 1] + ".sock"));
            }
        }
    }

    private static ThreadedStore open(String url, String accessKey, String secret) {
        return ThreadedStore.open(
                new StoreSettings(URI.create(url), endpoint, "us-east-1", true, accessKey, secret, null, null),
                UnpooledByteBufAllocator.DEFAULT);
    }

    @BeforeEach
    void open() {
        store = open("s3://varve/a%20cluster/" + PREFIXES.incrementAndGet() + "/", "key", "secret");
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Override
    ObjectStore store() {
        return store;
    }

    /** On a busy machine, SeaweedFS answers some of the competing writes with HTTP 500, so they are repeated. */
    @Override
    CompletableFuture<String> race(String key, byte[] bytes, @Nullable String version) {
        CompletableFuture<String> write = store.putIf(key, bytes, version);
        for (int repeat = 0; repeat < 3; repeat++) {
            write = write.exceptionallyCompose(
                    failure -> StoreException.of(failure).kind() == Kind.UNAVAILABLE
                            ? store.putIf(key, bytes, version)
                            : CompletableFuture.failedFuture(failure));
        }
        return write;
    }

    @Test
    void shouldNameAWrongBucketWithoutCreatingIt() {
        try (ThreadedStore wrong = open("s3://vrave", "key", "secret")) {
            for (int attempt = 0; attempt < 2; attempt++) {
                assertFails(Kind.MISCONFIGURED, new CheckedStore(wrong, Optional::empty).identify(new UUID(1, 1)))
                        .isEqualTo("the remote store s3://vrave at " + endpoint
                                + " has no bucket \"vrave\"; create it, or correct remote.url");
            }
        }
    }

    @Test
    void shouldNameWrongCredentialsAndMissingPermissions() {
        try (ThreadedStore wrongKey = open("s3://varve", "other", "secret");
                ThreadedStore wrongSecret = open("s3://varve", "key", "mistyped");
                ThreadedStore reader = open("s3://varve", "reader", "secret")) {
            assertFails(Kind.MISCONFIGURED, wrongKey.get("ready"))
                    .contains("rejects the credentials (InvalidAccessKeyId)");
            assertFails(Kind.MISCONFIGURED, wrongSecret.get("ready"))
                    .contains("rejects the credentials (SignatureDoesNotMatch)", "remote.s3.secret.access.key")
                    .doesNotContain("mistyped");
            assertFails(Kind.MISCONFIGURED, reader.put("a", bytes("a"))).contains("denies access", "s3:PutObject");
        }
    }
}
