// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.node.config.ConfigException;
import io.varve.node.config.NodeConfig;
import io.varve.proto.Uuids;
import io.varve.proto.tiering.v1.StoreIdentity;
import io.varve.proto.v1.DeleteTopicsRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.NodeMetadata;
import io.varve.proto.v1.RemoteServiceGrpc;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class TieringFeatureTest {
    private static final Duration LIMIT = Duration.ofSeconds(40);

    @TempDir
    Path directory;

    @AutoClose
    private final VoterCluster cluster = new VoterCluster();

    @Test
    void shouldTierATopicOnlyWhenAllNodesHaveTheSameStoreAndThenReportItsUploads() throws Exception {
        Path first = Files.createDirectory(directory.resolve("first"));
        Path other = Files.createDirectory(directory.resolve("other"));
        Path mount = Files.createSymbolicLink(directory.resolve("mount"), other);
        int[] voter = {VoterNode.freePort(), VoterNode.freePort()};
        cluster.nodes.addAll(TestNode.startAll(List.of(config(1, voter, first, 200), config(2, voter, mount, 200))));
        TestNode node = cluster.nodes.get(0);
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(node.clusterMetadata().getNodesList())
                        .hasSize(2)
                        .noneMatch(NodeMetadata::getFenced));
        NewTopic.Builder topic = TestNode.topic("orders", 2, 2).putConfigs("remote.storage.enable", "true");

        await().atMost(LIMIT) // The controller raises the feature level soon after the start.
                .untilAsserted(() -> assertThat(node.tryCreate(topic).getError().getMessage())
                        .contains("on node 2", "has no object \"store\""));
        StoreIdentity identity = StoreIdentity.newBuilder()
                .setStoreId(Uuids.toBytes(new UUID(1, 1)))
                .build();
        Files.write(other.resolve(Keys.STORE), Formats.encode(Formats.Type.STORE, identity));
        assertThat(node.tryCreate(topic).getError().getMessage())
                .contains("the remote store of node 2 has the id " + Uuids.toText(new UUID(1, 1)));

        Files.delete(mount);
        Files.createSymbolicLink(mount, first);
        node.create(topic);
        for (int partition : new int[] {0, 1}) {
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(TestNode.outcome(() -> node.append(
                                    "orders", partition, NewRecord.newBuilder().setValueText("x"))))
                            .isEqualTo("ok"));
        }

        await().atMost(LIMIT).untilAsserted(() -> {
            Scrapes all = Scrapes.of(cluster.nodes);
            assertThat(all.sum("varve_remote_size_bytes")).isPositive();
            assertThat(all.sum("varve_remote_upload_lag_bytes")).isZero();
            assertThat(all.sum("varve_remote_store_available")).isEqualTo(2);
            assertThat(all.sum("varve_remote_requests_total{operation=\"put\"")).isPositive();
        });
    }

    @Test
    void shouldUploadTheRestOfADeletedTopicOrSayWhatItsBackupLacks() throws Exception { // O28
        Path store = Files.createDirectory(directory.resolve("store"));
        int[] voter = {VoterNode.freePort(), VoterNode.freePort()};
        cluster.nodes.addAll(
                TestNode.startAll(List.of(config(1, voter, store, 300_000), config(2, voter, store, 300_000))));
        TestNode node = cluster.nodes.get(1);
        for (String name : List.of("orders", "paused")) {
            NewTopic.Builder topic = TestNode.topic(name, 2, 2)
                    .putConfigs("remote.storage.enable", "true")
                    .putConfigs("remote.log.copy.disable", Boolean.toString(name.equals("paused")));
            await().atMost(LIMIT)
                    .untilAsserted(
                            () -> assertThat(node.tryCreate(topic).getError().getMessage())
                                    .isEmpty());
            for (int partition : new int[] {0, 1, 0, 1, 0, 1}) {
                await().atMost(LIMIT)
                        .until(() -> TestNode.outcome(() -> node.append(
                                        name, partition, NewRecord.newBuilder().setValueText("x")))
                                .equals("ok"));
            }
        }

        var deleted = node.topics()
                .deleteTopics(DeleteTopicsRequest.newBuilder()
                        .addNames("orders")
                        .addNames("paused")
                        .build());

        assertThat(deleted.getResults(0).getWarning()).isEmpty();
        assertThat(deleted.getResults(1).getWarning())
                .contains("partition 0 lacks the offsets 0 to 2 (remote.log.copy.disable is set)");
        RemoteServiceGrpc.newBlockingStub(node.channel())
                .restoreTopics(RestoreTopicsRequest.newBuilder()
                        .addTopics("orders")
                        .setExecute(true)
                        .build());
        for (int partition : new int[] {0, 1}) {
            long offset = await().atMost(LIMIT)
                    .ignoreExceptions()
                    .until(
                            () -> node.append(
                                    "orders", partition, NewRecord.newBuilder().setValueText("y")),
                            any -> true);
            assertThat(offset).isEqualTo(3);
        }
    }

    /** @param voter the Raft port and the peer port of node 1, which is the only voter */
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
