// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import static io.varve.mirror.link.TaskWorld.IN;
import static io.varve.mirror.link.TaskWorld.LINK;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.checkpoint.NamedPartition;
import io.varve.group.GroupSettings;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.image.TopicMode.Pause;
import io.varve.metadata.image.TopicMode.PauseReason;
import io.varve.mirror.api.SourceConfigs;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.PromoteMirrorRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** X14, X15, X21 and X23. */
class TopicSyncTest {
    private final TaskWorld world = new TaskWorld(LinkSpec.of("*"));

    @Test
    void shouldFollowTopicsPartitionsAndConfigs() {
        world.source.create("in", 5);
        world.source.create("__consumer_offsets", 5);
        world.source.create("_confluent-metrics", 5);
        world.source.configs.put("in", Map.of("retention.ms", "1000", "min.insync.replicas", "7"));
        world.run(1);
        assertThat(world.image().mirrorTopics(LINK))
                .extracting(TopicImage::name)
                .containsExactly("in");
        assertThat(world.topic("in").configs()).isEqualTo(Map.of("retention.ms", "1000"));
        assertThat(world.core.describe().getSynced()).isTrue();

        world.source.ends.put(new NamedPartition("in", 1), 0L);
        world.source.configs.put("in", Map.of("cleanup.policy", "compact"));
        world.run(11);

        assertThat(world.topic("in").partitions()).hasSize(2);
        assertThat(world.topic("in").configs()).isEqualTo(Map.of("cleanup.policy", "compact"));
    }

    @Test
    void shouldSubmitNothingWhileNothingChanges() {
        TaskWorld idle = TaskWorld.following();
        idle.run(10); // X27: the link records the group once.
        idle.commands.clear();
        idle.commits.clear();

        idle.run(120);

        assertThat(idle.commands).isEmpty();
        assertThat(idle.commits).isEmpty();
    }

    @Test
    void shouldDoNothingOnAnotherNodeThanTheCoordinatorOrWhilePaused() {
        world.source.create("in", 5);
        world.image.leader(GroupSettings.TOPIC.name(), 2);
        world.run(15);
        world.apply(new MirrorCommand.PauseLink(LINK, true));
        world.image.leader(GroupSettings.TOPIC.name(), 1);
        world.run(15);
        assertThat(world.commands).isEmpty();

        world.apply(new MirrorCommand.PauseLink(LINK, false));
        world.run(1);

        assertThat(world.topic("in").mode().isMirror()).isTrue();
    }

    @Test
    void shouldReportAnExistingTopicAndARefusedConfigAndCopyTheRest() {
        world.createLocal("in", 1);
        world.source.create("in", 5);
        world.source.create("out", 5);
        world.source.configs.put("out", Map.of("confluent.tier.enable", "true", "max.message.bytes", "100000000"));

        world.run(1);

        assertThat(world.topic("in").mode().isWritable()).isTrue();
        assertThat(world.topic("out").configs()).isEqualTo(Map.of("max.message.bytes", "4194304"));
        assertThat(world.skipped())
                .containsExactly(
                        "topic in is not copied: this cluster has a writable topic of that name",
                        "topic out does not get the source's confluent.tier.enable: Varve has no topic config confluent.tier.enable",
                        "topic out does not get the source's max.message.bytes: max.message.bytes = 100000000 is lowered to 4194304, the nodes' max.batch.bytes");
    }

    @Test
    void shouldKeepAMirrorsBatchLimitWhenASmallerNodeJoins() {
        world.source.create("in", 5);
        world.source.configs.put("in", Map.of("max.message.bytes", "4000000"));
        world.run(1);

        world.core = new MirrorCore(LINK, 1, TaskSettings.of(2 << 20), world, world.source, world);
        world.run(11);

        assertThat(world.core.describe().getSynced()).isTrue();
        assertThat(world.topic("in").configs()).isEqualTo(Map.of("max.message.bytes", "4000000"));
    }

    @Test
    void shouldCopyInheritedConfigsButNotReportTheDefaultsOfUnknownOnes() {
        var source = new SourceConfigs(
                Map.of(
                        "retention.ms",
                        "-1",
                        "message.format.version",
                        "2.8-IV1",
                        "preallocate",
                        "true",
                        "message.timestamp.difference.max.ms",
                        "5000",
                        "segment.bytes",
                        "none"),
                Set.of());

        var copied = CopiedConfigs.of(source, Map.of("segment.bytes", "1048576"), FeatureRange.BASELINE, 1 << 20);

        assertThat(copied.values())
                .isEqualTo(Map.of(
                        "retention.ms",
                        "-1",
                        "message.timestamp.before.max.ms",
                        "5000",
                        "message.timestamp.after.max.ms",
                        "5000"));
        assertThat(copied.refused()).isEmpty();
    }

    @Test
    void shouldTakeMinusOneForAnUnlimitedTime() {
        var source = new SourceConfigs(
                Map.of("delete.retention.ms", "-1", "max.compaction.lag.ms", "-1", "segment.ms", "-1"), Set.of());

        var copied = CopiedConfigs.of(source, Map.of(), FeatureRange.BASELINE, 1 << 20);

        assertThat(copied.refused()).isEmpty();
        assertThat(copied.values()).containsEntry("delete.retention.ms", Long.toString(Long.MAX_VALUE));
    }

    @Test
    void shouldPauseADeletedOrRecreatedTopicOnlyAfterASecondLook() {
        TaskWorld running = TaskWorld.following();
        running.source.delete("in");
        running.source.create("out", 3);

        running.run(10);
        assertThat(running.topic("in").mode().pause()).isEmpty();
        running.run(10);

        assertThat(running.topic("in").mode().pause()).map(Pause::reason).contains(PauseReason.SOURCE_DELETED);
        assertThat(running.topic("out").mode().pause()).map(Pause::reason).contains(PauseReason.SOURCE_RECREATED);
    }

    @Test
    void shouldNotTakeAMissingPermissionOrAnOutageForADeletion() {
        TaskWorld running = TaskWorld.following();
        running.source.denied.add("in");
        running.run(40);
        assertThat(running.skipped()).singleElement().asString().contains("topic in", "not authorized");
        running.source.isDown = true;
        running.run(40);

        assertThat(running.topic("in").mode().pause()).isEmpty();
        assertThat(running.core.describe().getErrorsList())
                .extracting(MirrorFinding::getReason)
                .containsExactly("UNREACHABLE");
    }

    @Test
    void shouldCopyADeletedMirrorAgainButLeaveAPromotedTopicAlone() {
        TaskWorld running = TaskWorld.following();
        UUID before = running.topic("in").id();
        var forced = running.core.promote(
                PromoteMirrorRequest.newBuilder()
                        .addTopics("out")
                        .setForce(true)
                        .build(),
                0);
        running.run(1);
        assertThat(forced).isCompleted();
        running.deleteLocal("in");
        running.deleteLocal("out");

        running.run(11);

        assertThat(running.topic("in").id()).isNotEqualTo(before);
        assertThat(running.image().topic("out")).isEmpty();
    }

    @Test
    void shouldAdoptAReadOnlyTopicOnlyWithoutOpenTransactionsAndCheckpointItOnlyAfterAMatch() {
        LinkSpec all = LinkSpec.of("*");
        TaskWorld adopting = new TaskWorld(new LinkSpec(List.of(), all.topics(), all.groups(), all.configs(), 0, true));
        adopting.createLocal("in", 1);
        adopting.apply(
                new MirrorCommand.SetReadOnly(List.of(adopting.topic("in").id()), true, 1));
        adopting.source.create("in", 100);
        adopting.source.commit("app", IN, 60);
        adopting.ends.put(IN, 100L);
        adopting.open.put(IN, 90L);
        adopting.run(15);
        assertThat(adopting.topic("in").mode().kind()).isEqualTo(TopicMode.Kind.READ_ONLY);

        adopting.open.clear();
        adopting.run(15);
        assertThat(adopting.topic("in").mode().mustMatch()).isTrue();
        assertThat(adopting.commits).isEmpty();

        adopting.copy();
        adopting.run(3);
        assertThat(adopting.topic("in").mode().mustMatch()).isFalse();
        assertThat(adopting.offset("app", IN)).isEqualTo(60);
    }
}
