// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import static io.varve.mirror.link.TaskWorld.IN;
import static io.varve.mirror.link.TaskWorld.LINK;
import static io.varve.mirror.link.TaskWorld.OUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.error.BrokerException;
import io.varve.group.GroupConflicts;
import io.varve.group.GroupSettings;
import io.varve.metadata.command.MirrorCommand;
import io.varve.proto.coordinator.v1.PackedQueueState;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import io.varve.queue.state.QueueProgress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** X20 to X22. */
class PromotionTest {
    private final TaskWorld world = TaskWorld.following();

    private static PromoteMirrorRequest.Builder request() {
        return PromoteMirrorRequest.newBuilder().setName(LINK);
    }

    private CompletableFuture<PromoteMirrorResponse> start(PromoteMirrorRequest.Builder request) {
        return world.core.promote(request.build(), 60_000);
    }

    private PromoteMirrorResponse promote(PromoteMirrorRequest.Builder request) {
        var result = start(request);
        world.run(request.getForce() ? 1 : 6);
        assertThat(result).isDone();
        return result.join();
    }

    /** Returns why the promotion fails, after checking that it has changed nothing. */
    private String refusal(CompletableFuture<PromoteMirrorResponse> result) {
        world.run(61);
        assertThat(result).isCompletedExceptionally();
        assertThat(world.link().promotedTopics()).isEmpty();
        assertThat(world.link().promotedGroups()).isEmpty();
        return catchThrowable(result::join).getCause().getMessage();
    }

    @Test
    void shouldCommitTheLastOffsetsAndMakeAllTopicsWritableInOneEntry() {
        world.source.commit("app", IN, 100);
        world.source.create("late", 0);

        PromoteMirrorResponse response = promote(request());

        assertThat(world.offset("app", IN)).isEqualTo(100);
        assertThat(world.image().mirrorTopics(LINK)).isEmpty();
        assertThat(world.commands)
                .filteredOn(MirrorCommand.Promote.class::isInstance)
                .hasSize(1);
        assertThat(response.getGroupsList()).containsExactly("app");
        assertThat(response.getTopicsList())
                .extracting(topic -> topic.getPartitions(0).getEndOffset())
                .containsExactly(100L, 0L, 100L);
    }

    @Test
    void shouldRepeatAPromotionWithoutTheSource() {
        promote(request());
        world.source.isDown = true;

        assertThat(promote(request()).getTopicsList())
                .extracting(topic -> topic.getPartitions(0).getEndOffset())
                .containsExactly(100L, 100L);
    }

    @Test
    void shouldClaimHeapForEveryOffsetOnlyWhileItRunsTheTask() { // X25
        long before = world.core.heapBytes();
        world.source.commit("app", OUT, 1);
        world.source.commit("other", IN, 1);
        world.run(3);
        assertThat(world.core.heapBytes()).isEqualTo(before + 2 * 600);

        world.image.leader(GroupSettings.TOPIC.name(), 2);
        world.run(1);
        assertThat(world.core.heapBytes()).isZero();
    }

    @Test
    void shouldNameAPartitionThatIsStillWrittenAndSucceedOnceItIsQuiet() {
        var result = start(request());
        for (int second = 0; second < 61; second++) {
            world.source.ends.merge(OUT, 1L, Long::sum);
            world.copy();
            world.run(1);
        }
        assertThat(refusal(result)).contains("out:0 is still being written on the source");

        assertThat(promote(request()).getTopicsCount()).isEqualTo(2);
    }

    @Test
    void shouldNameAGroupThatIsStillCommitting() {
        world.source.beforeOffsets = () -> world.source.commit("app", IN, world.offset("app", IN) + 1);

        assertThat(refusal(start(request()))).contains("group app is still committing");
    }

    @Test
    void shouldRefuseWhileAGroupHasMembersOnEitherSideOrUnstableOffsets() {
        world.source.members.put("app", 2);
        assertThat(refusal(start(request())))
                .isEqualTo("nothing was promoted: group app still has 2 members on the source");
        world.source.members.clear();
        world.withMembers.add("app");
        assertThat(refusal(start(request()))).contains("group app", "members in this cluster");
        world.withMembers.clear();
        world.source.unstable.add("app");
        assertThat(refusal(start(request()))).contains("group app", "open transaction");
    }

    @Test
    void shouldPromoteSomeTopicsWhileTheGroupsOfOthersRun() {
        world.source.members.put("app", 2);
        world.source.unstable.add("app");
        world.source.beforeOffsets = () -> {
            world.source.ends.merge(IN, 1L, Long::sum);
            world.copy();
        };

        promote(request().addTopics("o*"));

        assertThat(world.link().promotedTopics()).containsOnlyKeys("out");
    }

    @Test
    void shouldNotCommitAheadOfOutputInATopicThatIsNotPromoted() {
        world.source.ends.put(OUT, 140L);
        world.source.commit("app", IN, 100);

        assertThat(refusal(start(request().addTopics("in")))).contains("out:0 has been copied up to offset 100 of 140");
        assertThat(world.offset("app", IN)).isEqualTo(60);
    }

    @Test
    void shouldRefuseALaggingALongerOrAPausedMirror() {
        world.source.ends.put(OUT, 140L);
        assertThat(refusal(start(request()))).contains("out:0 has been copied up to offset 100 of 140");
        world.ends.put(OUT, 150L);
        assertThat(refusal(start(request()))).contains("out:0 ends at offset 150 here, but ended at 140 on the source");
        world.copy();
        world.pause("out");
        assertThat(refusal(start(request()))).contains("topic out is paused");
    }

    @Test
    void shouldRefuseToLeaveARequestedTopicBehind() {
        world.createLocal("taken", 1);
        world.source.create("taken", 5);

        assertThat(refusal(start(request()))).contains("topic taken is not copied");
        assertThat(promote(request().addTopics("in").addTopics("out")).getTopicsCount())
                .isEqualTo(2);
    }

    @Test
    void shouldNotPromoteAfterALeaderEpochHasChanged() {
        world.beforeCommand = command ->
                world.image.leader("in", world.topic("in").partitions().get(0).leader());
        var result = start(request());
        world.run(20);
        assertThat(result).isNotDone();
        assertThat(world.commands).anyMatch(MirrorCommand.Promote.class::isInstance);

        world.beforeCommand = command -> {};
        world.run(7);

        assertThat(result).isCompleted();
    }

    @Test
    void shouldRefuseToLoseUnreadRecordsOrARetentionConfigUnlessTheLossIsAccepted() {
        world.retained.put(IN, 80L);
        assertThat(refusal(start(request())))
                .contains("retention would delete offsets 60 to 79 of in:0, which group app has not read");
        world.retained.put(IN, 60L);
        world.source.configs.put("out", Map.of("cleanup.policy", "archive"));
        assertThat(refusal(start(request()))).contains("topic out", "cleanup.policy");

        assertThat(promote(request().setAcceptLoss(true)).getWarningsList())
                .extracting(MirrorFinding::getReason)
                .containsExactly("CONFIG_REFUSED");
    }

    @Test
    void shouldNotTakeAPromotedGroupThatCannotBeReadForOneThatHasReadEverything() {
        promote(request().setGroup("app"));
        world.retained.put(IN, 80L);
        world.unreadable.put("app", "its coordinator is loading");
        var blocked = start(request());
        world.run(61);
        assertThat(catchThrowable(() -> blocked.getNow(null)))
                .hasMessageContaining("promoted group app cannot be read in this cluster: its coordinator");

        world.unreadable.put("app", GroupConflicts.isQueue("app").getMessage());
        assertThat(promote(request()).getTopicsCount()).isEqualTo(2);
    }

    @Test
    void shouldPromoteAStoppedGroupWhileItsTopicIsWrittenAndThenLeaveItAlone() {
        world.source.commit("app", IN, 70);
        world.source.beforeOffsets = () -> {
            world.source.ends.merge(IN, 1L, Long::sum);
            world.copy();
        };

        promote(request().setGroup("app"));
        world.source.commit("app", IN, 5);
        world.run(5);

        assertThat(world.offset("app", IN)).isEqualTo(70);
        assertThat(world.topic("in").mode().isMirror()).isTrue();
    }

    @Test
    void shouldRefuseAMisspelledGroupOrTopic() {
        assertThat(refusal(start(request().setGroup("apq")))).contains("the source has no offsets of group apq");
        assertThat(refusal(start(request().addTopics("inn")))).isEqualTo("no topic of link old matches inn");
    }

    @Test
    void shouldKeepTheLocalOffsetsOfAGroupThatHasAlreadyMoved() {
        world.offsets.put("app", new TreeMap<>(Map.of(IN, 90L)));
        assertThat(refusal(start(request()))).contains("is 90 here, but only 60 on the source");

        promote(request().setGroup("app").setForce(true));
        promote(request());

        assertThat(world.offset("app", IN)).isEqualTo(90);
    }

    @Test
    void shouldRunConcurrentPromotionsInTurn() {
        var first = start(request().addTopics("in"));
        var same = start(request().addTopics("in"));
        var second = start(request().addTopics("out"));

        world.run(12);

        assertThat(List.of(first, same, second))
                .allSatisfy(result -> assertThat(result).isCompleted());
        assertThat(world.commands)
                .filteredOn(MirrorCommand.Promote.class::isInstance)
                .hasSize(2);
    }

    @Test
    void shouldLetTheClientRetryAPlannedPromotionWhenTheTaskMoves() {
        var result = start(request());
        world.run(2);

        world.image.leader(GroupSettings.TOPIC.name(), 2);

        assertThat(refusal(result)).contains("node 1 does not run the task");
        var error = BrokerException.errorOf(catchThrowable(result::join));
        assertThat(error.getRetriable()).isTrue();
        assertThat(error.getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
    }

    @Test
    void shouldNotLetTheClientRetryAPlannedPromotionWhoseLinkWasDeleted() {
        var result = start(request());
        var forced = start(request().setForce(true));
        world.run(1);
        assertThat(forced).isCompleted();

        world.apply(new MirrorCommand.DeleteLink(LINK));
        world.run(1);

        assertThat(result).isCompletedExceptionally();
        var error = BrokerException.errorOf(catchThrowable(result::join));
        assertThat(error.getMessage()).contains("was deleted meanwhile");
        assertThat(error.getRetriable()).isFalse();
    }

    @Test
    void shouldPreviewAndThenForceAPromotionWithoutTheSource() {
        world.source.create("new", 1_000);
        world.ends.put(new NamedPartition("new", 0), 300L);
        world.run(10);
        world.source.isDown = true;
        world.run(30);

        PromoteMirrorResponse preview = promote(request().setForce(true).setPreview(true));
        assertThat(world.link().promotedTopics()).isEmpty();
        assertThat(preview.getTopics(0).getCheckpointAgeMs()).isBetween(30_000L, 32_000L);
        assertThat(preview.getWarningsList())
                .extracting(MirrorFinding::getSubject)
                .containsExactly("topic=new", "");

        assertThat(promote(request().setForce(true)).getTopicsList())
                .extracting(topic -> topic.getPartitions(0).getEndOffset())
                .containsExactly(100L, 300L, 100L);
        assertThat(world.image().mirrorTopics(LINK)).isEmpty();
    }

    @Test
    void shouldRefuseAForcedPromotionWhoseLinkIsDeletedMeanwhile() {
        var result = start(request().setForce(true));
        var topics = world.image().mirrorTopics(LINK).stream()
                .map(topic -> new MirrorCommand.TopicToPromote(topic.id(), List.of(), List.of()))
                .toList();
        world.apply(new MirrorCommand.Promote(LINK, MirrorCommand.ANY_VERSION, topics, List.of(), 1));
        world.apply(new MirrorCommand.DeleteLink(LINK));
        world.run(1);

        assertThat(result).isDone();
        assertThat(catchThrowable(result::join)).hasCauseInstanceOf(BrokerException.class);
    }

    @Test
    void shouldNotCommitAWaitingCheckpointAfterAForcedPromotion() {
        world.source.ends.put(OUT, 140L);
        world.source.commit("app", IN, 100);
        world.run(3);
        promote(request().setForce(true));

        world.ends.put(OUT, 200L); // Local producers reuse the offsets.
        world.run(5);

        assertThat(world.offset("app", IN)).isEqualTo(60);
    }

    @Test
    void shouldReportWritesToTheSourceAfterAPromotion() {
        promote(request());
        world.run(15);
        assertThat(world.core.sourceWritesAfterPromotion()).isZero();

        world.source.ends.put(OUT, 107L);
        world.run(11);

        assertThat(world.core.describe().getTopicsList())
                .extracting(MirrorTopicDescription::getSourceWritesAfterPromotion)
                .containsExactly(0L, 7L);
    }

    @Test
    void shouldWaitUntilTheStateOfAQueueIsWholeAndUnchanged() { // Q24
        var state = PackedQueueState.newBuilder()
                .setEndOffset(50)
                .addGaps(40)
                .addCounts(1)
                .addFailures(1)
                .addDueDeltasMs(0);
        world.source.queues.add("jobs");
        world.source.commit("jobs", IN, 40);
        world.source.progress = () -> new QueueProgress(
                state.setFailures(0, state.getFailures(0) + 1).build().toByteString());
        assertThat(refusal(start(request()))).contains("jobs is still committing");

        var whole = new QueueProgress(state.build().toByteString());
        world.source.progress = () -> whole.within(0);
        assertThat(refusal(start(request()))).contains("only a part of its state");

        world.source.progress = () -> whole;
        assertThat(promote(request()).getGroupsList()).contains("jobs");
        assertThat(world.commits)
                .filteredOn(OffsetCopy::isQueue)
                .last()
                .matches(copy -> copy.changes().get(0).progress().equals(whole));
    }
}
