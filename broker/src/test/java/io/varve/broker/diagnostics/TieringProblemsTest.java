// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static io.varve.broker.fixture.TestImage.topicId;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.diagnostics.TieringProblems.Led;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.inspection.LeaderDescriptions;
import io.varve.broker.inspection.LeaderQueries;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.BeginRestore;
import io.varve.metadata.command.CommandBody.CreateTopics;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.command.StoreCheck;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.LeaderView;
import io.varve.proto.v1.PartitionTiers;
import io.varve.replication.RemoteLog;
import io.varve.replication.TierStatus;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TieringProblemsTest {
    private static final long MINUTE = 60_000;

    private final TestImage image = new TestImage().nodes(1);

    @Test
    void shouldReportEachKindOnceAndLagOnlyWithoutAnotherCause() {
        create(topic("t", TieringConfigs.ENABLE));

        List<ClusterProblem> problems = TieringProblems.ofNode(
                2,
                List.of(
                        new Led("t", 0, tiers("t", 15 * MINUTE, "", "")),
                        new Led("t", 1, tiers("t", 16 * MINUTE, "", "")),
                        new Led("t", 2, tiers("t", 20 * MINUTE, "", "")),
                        new Led("t", 3, tiers("t", 90 * MINUTE, "the log is too short", "")),
                        new Led("t", 4, tiers("t", 90 * MINUTE, "", "there is no bucket"))));

        assertThat(problems)
                .extracting(p -> p.getReason() + " " + p.getMessage())
                .containsExactly(
                        "REMOTE_CONFLICT node 2: uploads and deletions have stopped for t:3: the log is too short",
                        "REMOTE_STORE_ERROR node 2: the remote store fails for t:4: there is no bucket",
                        "REMOTE_UPLOAD_BEHIND node 2: uploads are behind for 2 partitions, such as t:2, where 100 bytes are waiting");
    }

    @Test
    void shouldExplainOnlyTheRequestedPartition() {
        create(topic("t", TieringConfigs.ENABLE, TieringConfigs.RETENTION_HOLD));
        LeaderQueries leaders = (id, p) -> CompletableFuture.completedFuture(InspectPartitionResponse.newBuilder()
                .setView(LeaderView.newBuilder().setTiers(tiers("t", 0, "", p.partition() == 1 ? "timeout" : "")))
                .build());

        ExplainResponse whole = TieringProblems.ofTopic(image.get(), "t", OptionalInt.empty(), leaders)
                .join();
        ExplainResponse first = TieringProblems.ofTopic(image.get(), "t", OptionalInt.of(0), leaders)
                .join();

        assertThat(whole.getProblemsList())
                .extracting(ClusterProblem::getMessage)
                .containsExactly("the remote store fails for t:1: timeout");
        assertThat(first.getProblemsList()).isEmpty();
        assertThat(first.getNoticesList())
                .extracting(ClusterProblem::getReason)
                .containsExactly("REMOTE_RETENTION_HELD");
    }

    @Test
    void shouldNoticeHoldsRestoresAndDisabledCopiesOfTieredTopicsOnly() {
        create(topic("a-untiered", TieringConfigs.RETENTION_HOLD, TieringConfigs.COPY_DISABLE));
        create(topic("held", TieringConfigs.ENABLE, TieringConfigs.RETENTION_HOLD));
        create(topic("still", TieringConfigs.ENABLE, TieringConfigs.RETENTION_HOLD, TieringConfigs.COPY_DISABLE));
        apply(new BeginRestore(topic("restored"), new RemotePrefix(topicId("old"), 0), topicId("store")));

        assertThat(TieringProblems.notices(image.get()))
                .extracting(ClusterProblem::getMessage)
                .containsExactly(
                        "producers are refused during the restore of topic restored",
                        "no record expires, because remote.retention.hold is set for 2 topics, such as held",
                        "new records are not backed up, because remote.log.copy.disable is set for topic still");
        assertThat(tiers("still", 90 * MINUTE, "", "").getUploadOverdue()).isFalse();
    }

    private PartitionTiers tiers(String topic, long lagMillis, String conflict, String storeError) {
        var remote = new RemoteLog.Status(0, 10, 500, List.of(), true, conflict, storeError);
        return LeaderDescriptions.tiers(
                image.get().topic(topic).orElseThrow(),
                new TierStatus(5, remote, 100, lagMillis, 100),
                Duration.ofMinutes(5));
    }

    private static TopicToCreate topic(String name, String... flags) {
        var configs = new TreeMap<String, String>();
        Stream.of(flags).forEach(flag -> configs.put(flag, "true"));
        return new TopicToCreate(name, topicId(name), 2, 1, configs, Placement.seeded(1), false);
    }

    private void create(TopicToCreate topic) {
        apply(new CreateTopics(List.of(topic)));
    }

    private void apply(CommandBody body) {
        image.apply(MetadataCommand.unfenced(body).checked(StoreCheck.passed(topicId("store"))));
    }
}
