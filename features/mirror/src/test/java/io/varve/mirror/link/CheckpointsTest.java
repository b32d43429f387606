// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import static io.varve.mirror.link.TaskWorld.IN;
import static io.varve.mirror.link.TaskWorld.OUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.checkpoint.NamedPartition;
import io.varve.group.GroupSettings;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.LinkSpec;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.MirrorTopicState;
import io.varve.queue.state.QueueProgress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** X16 to X18. */
class CheckpointsTest {
    private final TaskWorld world = TaskWorld.following();

    /** The application reads its input up to offset 100, and writes its output up to 140. */
    private void process() {
        world.source.ends.put(OUT, 140L);
        world.source.commit("app", IN, 100);
    }

    @Test
    void shouldNotCommitAnOffsetBeforeTheGroupsOutputIsCopied() {
        process();
        world.run(600);
        assertThat(world.offset("app", IN)).isEqualTo(60);
        assertThat(world.core.describe().getCheckpointBlocker())
                .isEqualTo("partition out:0 has been copied up to offset 100 of 140");
        assertThat(world.core.checkpointAgeMillis()).isGreaterThanOrEqualTo(600_000);

        world.source.isDown = true;
        world.copy();
        world.run(1);

        assertThat(world.offset("app", IN)).isEqualTo(100);
    }

    @Test
    void shouldReadTheEndsAfterTheOffsets() {
        world.source.beforeOffsets = this::process;

        world.run(5);

        assertThat(world.offset("app", IN)).isEqualTo(60);
    }

    @Test
    void shouldWaitForAnOpenTransactionButNotForThoseThatBeginLater() {
        process();
        world.copy();
        world.open.put(OUT, 120L);
        world.run(5);
        assertThat(world.offset("app", IN)).isEqualTo(60);
        assertThat(world.core.describe().getCheckpointBlocker())
                .contains("out:0 has an open transaction from offset 120");

        world.source.ends.put(OUT, 200L);
        world.copy();
        world.open.put(OUT, 150L);
        world.run(1);

        assertThat(world.offset("app", IN)).isEqualTo(100);
    }

    @Test
    void shouldWaitForAPartitionThatTheMirrorDoesNotHaveYet() {
        world.source.ends.put(new NamedPartition("out", 1), 7L);
        world.source.commit("app", IN, 100);

        world.run(30);
        assertThat(world.offset("app", IN)).isEqualTo(60);
        world.copy();
        world.run(1);

        assertThat(world.offset("app", IN)).isEqualTo(100);
    }

    @Test
    void shouldLeaveOutPausedTopicsAndFirstCopies() {
        process();
        world.source.create("new", 1_000);
        world.source.commit("app", new NamedPartition("new", 0), 500);
        world.run(15);

        world.pause("out");
        world.run(3);

        assertThat(world.offsets.get("app")).isEqualTo(Map.of(IN, 100L));
        assertThat(world.core.describe().getTopicsList())
                .extracting(MirrorTopicDescription::getState)
                .containsExactly(
                        MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING,
                        MirrorTopicState.MIRROR_TOPIC_STATE_COPYING,
                        MirrorTopicState.MIRROR_TOPIC_STATE_PAUSED);
    }

    @Test
    void shouldCapAnOffsetAtTheSourcesEnd() {
        world.source.commit("app", IN, 5_000);

        world.run(3);

        assertThat(world.offset("app", IN)).isEqualTo(100);
    }

    @Test
    void shouldNotCopyTheOffsetsOfARecreatedTopic() {
        world.source.create("in", 10);
        world.source.commit("app", IN, 3);

        world.run(40);

        assertThat(world.offset("app", IN)).isEqualTo(60);
    }

    @Test
    void shouldMoveAnOffsetBackOnlyIfItChangedOnTheSource() {
        world.source.commit("app", IN, 10);
        world.run(3);
        assertThat(world.offset("app", IN)).isEqualTo(10);

        world.offsets.put("app", new TreeMap<>(Map.of(IN, 90L)));
        world.run(3);

        assertThat(world.offset("app", IN)).isEqualTo(90);
        assertThat(world.skipped())
                .containsExactly(
                        "the offsets of group app are not copied: its offset in in:0 is 90 here, but only 10 on the source");
    }

    @Test
    void shouldNotRewindAMovedGroupToItsLastOffsetOnTheSource() {
        world.offsets.put("app", new TreeMap<>(Map.of(IN, 95L)));
        world.run(3);
        world.source.commit("app", IN, 70);

        world.run(3);

        assertThat(world.offset("app", IN)).isEqualTo(95);
    }

    @Test
    void shouldLetTheAgeGrowWhileAGroupCannotBeReadButNotWhileOneHasMoved() {
        world.withMembers.add("app");
        world.run(30);
        assertThat(world.core.checkpointAgeMillis()).isLessThan(2_000);

        world.source.denied.add("app");
        world.source.unlisted.add("app");
        world.run(30);

        assertThat(world.core.checkpointAgeMillis()).isGreaterThanOrEqualTo(30_000);
        assertThat(world.core.describe().getCheckpointBlocker()).contains("group app", "not authorized");
        assertThat(world.core.describe().getSkipped(0).getReason()).isEqualTo("GROUP_FAILED");
    }

    @Test
    void shouldStartAgainIfTheSourceLosesAnAwaitedEnd() {
        process();
        world.run(3);
        world.source.ends.put(OUT, 120L);
        world.source.commit("app", IN, 80);
        world.copy();

        world.run(12);

        assertThat(world.offset("app", IN)).isEqualTo(80);
        assertThat(world.commits).noneMatch(copy -> copy.changes().get(0).offset() == 100);
    }

    @Test
    void shouldForgetWhatItSawWhileAnotherNodeRanTheTask() {
        world.image.leader(GroupSettings.TOPIC.name(), 2);
        world.run(1);
        world.source.commit("app", IN, 70);
        world.offsets.put("app", new TreeMap<>(Map.of(IN, 90L)));

        world.image.leader(GroupSettings.TOPIC.name(), 1);
        world.run(5);

        assertThat(world.offset("app", IN)).isEqualTo(90);
    }

    @Test
    void shouldSkipAGroupWithLocalMembersOrWithoutPermissionAndCopyTheOthers() {
        world.withMembers.add("app");
        world.source.denied.add("secret");
        List.of("app", "other", "secret").forEach(group -> world.source.commit(group, IN, 80));

        world.run(3);

        assertThat(world.offsets).isEqualTo(Map.of("app", Map.of(IN, 60L), "other", Map.of(IN, 80L)));
        assertThat(world.skipped())
                .containsExactly(
                        "the offsets of group app are not copied: it has members in this cluster",
                        "the offsets of group secret are not copied: it cannot be read on the source: not authorized");
    }

    @Test
    void shouldNotOverwriteAnOffsetThatChangedWhileTheCheckpointWaited() {
        process();
        world.source.commit("app", IN, 70);
        world.run(3);
        world.offsets.put("app", new TreeMap<>(Map.of(IN, 95L)));

        world.copy();
        world.run(1);

        assertThat(world.offset("app", IN)).isEqualTo(95);
    }

    @Test
    void shouldStoreCheckpointTimesAtFirstAndThenEveryTenMinutes() {
        long first = world.topic("in").mode().checkpointMillis();
        assertThat(first).isPositive();

        world.run(500);
        assertThat(world.topic("in").mode().checkpointMillis()).isEqualTo(first);
        world.run(110);

        assertThat(world.topic("in").mode().checkpointMillis()).isGreaterThan(first + 590_000);
        assertThat(world.topic("in").mode().caughtUpMillis()).isGreaterThan(first + 590_000);
    }

    @Test
    void shouldCopyTheConfigsAndStartOffsetsOfAQueueThatOnlyItsConfigsList() {
        world.source.queues.add("jobs");
        world.source.unlisted.add("jobs");
        world.source.configs.put("jobs", Map.of("share.delivery.count.limit", "3", "consumer.session.timeout.ms", "1"));
        world.source.commit("jobs", IN, 40);

        world.run(3);

        assertThat(world.offset("jobs", IN)).isEqualTo(40);
        assertThat(world.queueConfigs).isEqualTo(Map.of("jobs", Map.of("share.delivery.count.limit", "3")));
    }

    @Test
    void shouldKeepReadingAGroupThatAListingMisses() {
        world.source.unlisted.add("app");
        world.source.commit("app", IN, 70);

        world.run(3);

        assertThat(world.offset("app", IN)).isEqualTo(70);
    }

    @Test
    void shouldCopyTheProgressOfARedriveOnlyWithItsQueue() { // Q13
        var spec = new LinkSpec(
                List.of(), LinkSpec.Selection.ALL, LinkSpec.Selection.of("jobs"), new TreeMap<>(), 0, false);
        world.apply(new MirrorCommand.SetLink(
                TaskWorld.LINK, world.link().version(), world.link().sourceClusterId(), spec));
        world.source.queues.add("jobs");
        List.of("jobs", "jobs.redrive", "other.redrive").forEach(group -> world.source.commit(group, IN, 90));
        world.withMembers.add("jobs");
        world.run(5);
        assertThat(world.offset("jobs.redrive", IN)).as("the queue is skipped").isNegative();

        world.withMembers.clear();
        world.source.progress = () -> {
            world.offsets.computeIfAbsent("jobs", name -> new TreeMap<>()).merge(IN, 1L, Long::sum);
            return QueueProgress.NONE;
        };
        world.run(5);
        assertThat(world.offset("jobs.redrive", IN))
                .as("the queue's write fails")
                .isNegative();

        world.source.progress = () -> QueueProgress.NONE;
        world.run(30);
        assertThat(world.offset("jobs.redrive", IN)).isEqualTo(90);
        assertThat(world.offset("other.redrive", IN)).isNegative();
    }
}
