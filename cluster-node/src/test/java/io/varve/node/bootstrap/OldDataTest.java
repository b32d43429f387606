// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.CreateTopics;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.RaiseFeatureLevel;
import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.CommandBody.UnfenceBroker;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.FeatureRange;
import io.varve.node.command.InitialVoterSpec;
import io.varve.node.config.NodeConfig;
import io.varve.proto.v1.GetServerInfoRequest;
import io.varve.proto.v1.NewRecord;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes start on the metadata that three nodes of an older release left when they were killed. */
@Tag("slow")
class OldDataTest {

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final int OLD_LEVEL = 4;

    @TempDir
    private Path directory = Path.of("");

    private final List<TestNode> nodes = new ArrayList<>();
    private List<NodeConfig> configs = List.of();

    @AfterEach
    void close() throws Exception {
        TestNode.closeAll(nodes);
    }

    @Test
    void shouldServeAtTheBaselineWithoutAnOperator() throws Exception {
        storeOldMetadata();
        nodes.addAll(TestNode.startFormatted(configs));
        assertServesAtTheBaseline();
    }

    @Test
    void shouldServeWithoutALostNodeAndTakeItBackLater() throws Exception {
        storeOldMetadata();
        nodes.addAll(TestNode.startFormatted(configs.subList(0, 2)));
        assertServesAtTheBaseline();

        nodes.add(TestNode.start(configs.get(2)));
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(nodes.getFirst()
                                .describe("old")
                                .getPartitions(0)
                                .getIsrList())
                        .containsExactlyInAnyOrder(1, 2, 3));
    }

    /** The two other voters do not register, as those of an older release would not. */
    @Test
    void shouldSayWhatItWaitsForAndFinishAfterItWasStoppedMeanwhile() throws Exception {
        storeOldMetadata();
        ClusterNode first = ClusterNode.of(configs.get(0));
        var start = new FutureTask<Void>(() -> {
            first.start();
            return null;
        });
        try (first;
                VoterNode second = new VoterNode(configs.get(1));
                HttpClient http = HttpClient.newHttpClient()) {
            Thread.ofPlatform().daemon().start(start);
            second.startAsync().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
            var ready = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + first.httpPort() + "/health/ready"))
                    .build();
            await().atMost(LIMIT).untilAsserted(() -> {
                second.passLeadershipTo(1); // Only the whole node has a controller.
                var response = http.send(ready, HttpResponse.BodyHandlers.ofString());
                assertThat(response.statusCode()).isEqualTo(503);
                assertThat(response.body()).contains("feature level 4", "level 14", "with this release");
            });
        }
        assertThat(start).failsWithin(LIMIT).withThrowableThat().withMessageContaining("stopped before it could raise");

        nodes.addAll(TestNode.startFormatted(configs));
        assertServesAtTheBaseline();
    }

    private void assertServesAtTheBaseline() {
        for (TestNode node : nodes) {
            assertThat(node.metadata()
                            .getServerInfo(GetServerInfoRequest.getDefaultInstance())
                            .getFeatureLevel())
                    .isEqualTo(FeatureRange.BASELINE);
        }
        var record = NewRecord.newBuilder();
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(
                                TestNode.outcome(() -> nodes.getFirst().append("old", 0, record)))
                        .isEqualTo("ok"));
    }

    /** Bare voters have no controller, so the log gets exactly these commands. */
    private void storeOldMetadata() throws Exception {
        configs = VoterNode.configs(directory, UUID.randomUUID(), 3);
        List<VoterNode> voters = new ArrayList<>();
        try {
            for (NodeConfig config : configs) {
                VoterNode.format(config, InitialVoterSpec.derived());
                voters.add(new VoterNode(config));
            }
            CompletableFuture.allOf(voters.stream().map(VoterNode::startAsync).toArray(CompletableFuture[]::new))
                    .get(LIMIT.toSeconds(), TimeUnit.SECONDS);
            for (int id = 1; id <= 3; id++) {
                var identity = new BrokerImage.Identity(voters.get(id - 1).directoryId(), UUID.randomUUID());
                var release = new FeatureRange(1, OLD_LEVEL);
                var registered = (CommandResult.BrokerRegistered)
                        commit(voters, new RegisterBroker(id, identity, List.of(), "", release, 0, false, List.of()));
                voters.get(id - 1).storeEpoch(registered.brokerEpoch());
                commit(voters, new UnfenceBroker(new BrokerRef(id, registered.brokerEpoch())));
            }
            commit(voters, new RaiseFeatureLevel(OLD_LEVEL));
            var placement = new Placement(0, List.of(List.of(1, 2, 3)));
            commit(
                    voters,
                    new CreateTopics(List.of(
                            new TopicToCreate("old", UUID.randomUUID(), 1, 3, new TreeMap<>(), placement, false))));
        } finally {
            voters.forEach(VoterNode::close);
        }
    }

    private static CommandResult commit(List<VoterNode> voters, CommandBody body) {
        return await().atMost(LIMIT)
                .ignoreExceptions()
                .until(
                        () -> voters.get(voters.getFirst().leader().nodeId() - 1)
                                .submit(MetadataCommand.unfenced(body))
                                .get()
                                .result(),
                        result -> true);
    }
}
