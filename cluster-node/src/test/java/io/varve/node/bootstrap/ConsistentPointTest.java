// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.node.config.ConfigException;
import io.varve.node.config.NodeConfig;
import io.varve.proto.Uuids;
import io.varve.proto.tiering.v1.ClusterIndex;
import io.varve.proto.tiering.v1.ListedPoint;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.InitTransactionsRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.TransactionServiceGrpc;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ConsistentPointTest {
    private static final Duration LIMIT = Duration.ofSeconds(40);

    @TempDir
    Path directory;

    @AutoClose
    private final VoterCluster cluster = new VoterCluster();

    @Test
    void shouldRecordAConsistentPointAcrossNodesSoonAfterTheBackupIsEnabled() throws Exception {
        Path store = Files.createDirectory(directory.resolve("store"));
        int[] voter = {VoterNode.freePort(), VoterNode.freePort()};
        cluster.nodes.addAll(
                TestNode.startAll(List.of(config(1, voter, store, 300_000), config(2, voter, store, 300_000))));
        TestNode node = cluster.nodes.get(1);
        var retrying = await().atMost(LIMIT).ignoreExceptions();
        retrying.until(() -> !node.tryCreate(TestNode.topic("table", 2, 2).putConfigs("cleanup.policy", "compact"))
                .hasError());
        node.create(TestNode.topic("app-repartition", 2, 2));
        retrying.untilAsserted(() ->
                node.append("table", 0, NewRecord.newBuilder().setKeyText("k").setValueText("x")));
        retrying.untilAsserted(() -> TransactionServiceGrpc.newBlockingStub(node.channel())
                .initTransactions(InitTransactionsRequest.newBuilder()
                        .setTransactionalId("app")
                        .setTimeoutMs(10_000)
                        .build()));
        retrying.untilAsserted(() -> GroupServiceGrpc.newBlockingStub(node.channel())
                .commitOffsets(CommitOffsetsRequest.newBuilder()
                        .setGroup("app")
                        .addOffsets(OffsetToCommit.newBuilder()
                                .setTopic("app-repartition")
                                .setOffset(0))
                        .build()));

        retrying.untilAsserted(() -> node.configs()
                .alterClusterConfigs(AlterClusterConfigsRequest.newBuilder()
                        .putSet("backup.enable", "true")
                        .build()));

        retrying.untilAsserted(() -> {
            try (Stream<Path> writers = Files.list(store.resolve(Keys.CLUSTERS))) {
                var bytes = ByteBuffer.wrap(
                        Files.readAllBytes(writers.findFirst().orElseThrow().resolve("index")));
                assertThat(Formats.decode(Formats.Type.CLUSTER_INDEX, ClusterIndex.parser(), "index", bytes)
                                .getPointsList())
                        .anyMatch(ListedPoint::getConsistent);
            }
        });
    }

    private NodeConfig config(int id, int[] voter, Path store, int intervalMillis) throws ConfigException {
        return TestNode.config("""
                node.id: %d
                storage.directories: ["%s"]
                cluster.id: "%s"
                raft.bind: 127.0.0.1:%d
                peer.bind: 127.0.0.1:%d
                http.bind: 127.0.0.1:0
                listeners: [{name: public, bind: "127.0.0.1:0"}]
                quorum.voters: ["1@127.0.0.1:%d:%d"]
                disk.watermark.soft.bytes: 0
                disk.watermark.hard.bytes: 0
                session.timeout.ms: 10000
                remote.url: "%s"
                remote.upload.interval.ms: %d
                """.formatted(
                        id,
                        directory.resolve("node" + id),
                        Uuids.toText(new UUID(2, 2)),
                        id == 1 ? voter[0] : VoterNode.freePort(),
                        id == 1 ? voter[1] : VoterNode.freePort(),
                        voter[0],
                        voter[1],
                        store.toUri(),
                        intervalMillis));
    }
}
