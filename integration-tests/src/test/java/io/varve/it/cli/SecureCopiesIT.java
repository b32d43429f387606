// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.it.process.NodeFiles;
import io.varve.it.process.NodeProcess;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A standby and a restored cluster have {@code security: on}, and no operator chooses an ACL mode there or on their open source. */
@Tag("release")
@Timeout(600)
class SecureCopiesIT {
    private static final int DENIED = 5;

    @TempDir
    static Path directory;

    private static Varve tools;
    private static NodeFiles source;
    private static NodeProcess sourceNode;
    private static String writer; // The restored clusters write to the store too.

    enum Secured {
        BEFORE_THE_COPY,
        AFTER_THE_COPY
    }

    @BeforeAll
    static void startSource() throws IOException {
        Files.createDirectory(directory.resolve("store"));
        Files.setPosixFilePermissions(
                Files.writeString(directory.resolve("key"), "k".repeat(44)),
                PosixFilePermissions.fromString("rw-------"));
        tools = Varve.in(directory).inProcess().with("VARVE_TIMEOUT", "2m");
        String certs = directory.resolve("certs").toString();
        tools.ok("cert", "ca", "--dir", certs);
        tools.ok("cert", "node", "1", "--names", "localhost,127.0.0.1", "--dir", certs);
        source = format("source").withKafka(Ports.run(1));
        sourceNode = NodeProcess.start(source);
        Varve owner = ownerOf(source);
        owner.ok("config", "set", "cluster", "backup.enable=true");
        owner.ok("topic", "create", "orders", "-p", "1");
        owner.ok("produce", "orders", "one");
        owner.with("VARVE_NEW_PASSWORD", "pw").ok("user", "create", "ann");
        owner.with("VARVE_NEW_PASSWORD", "pw").ok("user", "create", "bob");
        owner.ok("acl", "allow", "ann", "read", "topic:orders");
        long written = System.currentTimeMillis();
        await().atMost(Duration.ofMinutes(2))
                .until(() -> onlyWriter(owner).path("consistentPointMs").asLong() > written);
        writer = onlyWriter(owner).path("id").asText();
    }

    private static JsonNode onlyWriter(Varve owner) throws IOException {
        return new ObjectMapper()
                .readTree(owner.text("remote", "list", "-o", "json"))
                .at("/writers/0");
    }

    @AfterAll
    static void stopSource() throws IOException {
        if (sourceNode != null) {
            sourceNode.close();
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldEnforceAclsOnAStandby(Secured secured) throws IOException {
        assertEnforces(format("standby-" + secured), secured, owner -> {
            owner.ok("mirror", "create", "east", "--cluster", "--source", source.kafkaBootstrap());
            owner.ok("cluster", "protection", "--watch=1s", "--exit-when-protected");
        });
    }

    @ParameterizedTest
    @EnumSource
    void shouldEnforceAclsOnARestoredCluster(Secured secured) throws IOException {
        assertEnforces(
                format("restored-" + secured),
                secured,
                owner -> owner.ok("remote", "restore", "--cluster", "--from", writer, "--consistent", "--execute"));
    }

    private static void assertEnforces(NodeFiles open, Secured secured, ThrowingConsumer<Varve> copy)
            throws IOException {
        if (secured == Secured.AFTER_THE_COPY) {
            try (NodeProcess node = NodeProcess.start(open)) {
                copy.accept(ownerOf(open));
                node.stop();
            }
        }
        NodeFiles secure = open.with("security", "on").with("tls.directory", directory.resolve("certs/node-1"));
        try (NodeProcess node = NodeProcess.start(secure)) {
            if (secured == Secured.BEFORE_THE_COPY) {
                copy.accept(ownerOf(secure));
            }
            Varve login = tools.with("VARVE_BOOTSTRAP", secure.bootstrap())
                    .with("VARVE_CA", directory.resolve("certs/ca.crt").toString())
                    .with("VARVE_PASSWORD", "pw");
            Varve ann = login.with("VARVE_USER", "ann");
            assertThat(ann.text("consume", "orders")).isEqualTo("one\n");
            assertThat(login.with("VARVE_USER", "bob").run("consume", "orders").exitCode())
                    .as("a user without ACLs reads")
                    .isEqualTo(DENIED);
            assertThat(ann.run("topic", "delete", "orders", "-y").exitCode()).isEqualTo(DENIED);
            assertThat(ownerOf(secure).text("acl", "mode")).startsWith("enforce");
            node.stop();
        }
    }

    private static NodeFiles format(String name) throws IOException {
        Path home = Files.createDirectory(directory.resolve(name));
        NodeFiles files = NodeFiles.in(home, home.resolve("data"))
                .with("backup.key.file", directory.resolve("key"))
                .with("mirror.allow.bootstrap", true)
                .with("remote.url", "\"" + directory.resolve("store").toUri() + "\"")
                .with("remote.upload.interval.ms", 2000);
        NodeProcess.format(files);
        return files;
    }

    private static Varve ownerOf(NodeFiles files) {
        return tools.with("VARVE_OWNER", files.dataDirectory().toString());
    }
}
