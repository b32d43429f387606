// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.proto.Uuids;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.ConfigServiceGrpc;
import io.varve.proto.v1.DescribeProtectionRequest;
import io.varve.proto.v1.DescribeProtectionResponse;
import io.varve.proto.v1.ListRemotePrefixesRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.PendingState;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.RemoteServiceGrpc;
import io.varve.proto.v1.RestoreClusterStateRequest;
import io.varve.proto.v1.RestoreSource;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaServiceGrpc;
import io.varve.proto.v1.SchemaType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class RestoredClusterTest {
    private static final Duration LIMIT = Duration.ofSeconds(40);

    @TempDir
    Path directory;

    @AutoClose
    private final VoterCluster clusters = new VoterCluster();

    @Test
    void shouldRestoreEveryKindOfStateFromARunningClusterAndBackItUpAgain() throws Exception { // O26
        Files.createDirectory(directory.resolve("store"));
        Files.setPosixFilePermissions(
                Files.writeString(directory.resolve("key"), "0123456789abcdefghijklmnopqrstuvwxyz"),
                PosixFilePermissions.fromString("rw-------"));
        TestNode old = start("old");
        TestNode next = start("next");
        var enable = AlterClusterConfigsRequest.newBuilder().putSet("backup.enable", "true");
        eventually(() -> ConfigServiceGrpc.newBlockingStub(old.channel()).alterClusterConfigs(enable.build()));
        awaitPoint(old); // O22: it needs no topic.
        old.create(TestNode.topic("orders", 1, 1));
        LateRecord late = LateRecord.append(old, "orders");
        int id = register(old, "long");
        awaitPoint(old);

        var remote = RemoteServiceGrpc.newBlockingStub(next.channel());
        RestoreTopicsResponse plan = remote.restoreTopics(RestoreTopicsRequest.newBuilder()
                .setSource(RestoreSource.newBuilder().setCluster(true).setConsistent(true))
                .setExecute(true)
                .build());
        assertThat(plan.getNotesList()).singleElement().asString().contains("does not enforce ACLs");
        for (PendingState state : plan.getPendingStateList()) {
            for (int page = 0; page < state.getPages(); page++) {
                var request = RestoreClusterStateRequest.newBuilder()
                        .setKind(state.getKind())
                        .setPage(page)
                        .build();
                assertThat(eventually(() -> remote.restoreClusterState(request)).getNotesList())
                        .isEmpty();
            }
        }
        assertThat(remote.restoreClusterState(RestoreClusterStateRequest.getDefaultInstance())
                        .getNotesList())
                .isEmpty();

        late.assertSameAgeOn(next); // K13
        assertThat(append(next)).isEqualTo(1);
        assertThat(register(next, "int")).isGreaterThan(id);
        assertThat(register(next, "long")).isEqualTo(id);
        awaitPoint(next);
        await().atMost(LIMIT).untilAsserted(() -> {
            assertThat(ClusterServiceGrpc.newBlockingStub(next.channel())
                            .describeProtection(DescribeProtectionRequest.getDefaultInstance()))
                    .matches(DescribeProtectionResponse::getComplete)
                    .as("O29: the records are on the node again")
                    .satisfies(response -> assertThat(response.toString()).doesNotContain("one copy", "ONE_COPY"));
            assertThat(Scrapes.of(List.of(old)).sum("varve_protection_restore_point_age_seconds"))
                    .isPositive();
        });
    }

    private static <T> T eventually(Supplier<T> call) {
        return await().atMost(LIMIT).ignoreExceptions().until(call::get, any -> true);
    }

    private static long append(TestNode node) {
        return eventually(() -> node.append("orders", 0, NewRecord.newBuilder().setValueText("x")));
    }

    private static int register(TestNode node, String type) {
        var request = RegisterSchemaRequest.newBuilder()
                .setSubject(type)
                .setSchema(
                        Schema.newBuilder().setType(SchemaType.SCHEMA_TYPE_AVRO).setText('"' + type + '"'));
        return eventually(
                        () -> SchemaServiceGrpc.newBlockingStub(node.channel()).registerSchema(request.build()))
                .getVersion()
                .getId();
    }

    private static void awaitPoint(TestNode node) {
        long now = System.currentTimeMillis();
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(RemoteServiceGrpc.newBlockingStub(node.channel())
                                .listRemotePrefixes(ListRemotePrefixesRequest.getDefaultInstance())
                                .getWritersList())
                        .anyMatch(writer -> writer.getLocal() && writer.getConsistentPointMs() > now));
    }

    private TestNode start(String name) throws Exception {
        List<TestNode> started = TestNode.startAll(List.of(TestNode.config("""
                node.id: 1
                storage.directories: ["%1$s/%2$s"]
                cluster.id: "%3$s"
                raft.bind: 127.0.0.1:%4$d
                peer.bind: 127.0.0.1:%5$d
                http.bind: 127.0.0.1:0
                listeners: [{name: public, bind: "127.0.0.1:0"}]
                quorum.voters: ["1@127.0.0.1:%4$d:%5$d"]
                disk.watermark.soft.bytes: 0
                disk.watermark.hard.bytes: 0
                session.timeout.ms: 10000
                remote.url: "file://%1$s/store"
                remote.upload.interval.ms: 2000
                retention.check.interval.ms: 200
                backup.key.file: "%1$s/key"
                """.formatted(
                        directory, name, Uuids.toText(new UUID(2, 2)), VoterNode.freePort(), VoterNode.freePort()))));
        clusters.nodes.addAll(started);
        return started.get(0);
    }
}
