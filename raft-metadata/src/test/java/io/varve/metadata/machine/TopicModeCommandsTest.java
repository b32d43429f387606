// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.command.MirrorCommand.ANY_VERSION;
import static io.varve.metadata.machine.World.uuid;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_GROUP_ID;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_PARTITIONS;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_REQUEST;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_POLICY_VIOLATION;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.DeleteTopics;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.CommandBody.TopicToDelete;
import io.varve.metadata.command.MirrorCommand.PauseMirrorTopics;
import io.varve.metadata.command.MirrorCommand.Promote;
import io.varve.metadata.command.MirrorCommand.ResumeMirrorTopics;
import io.varve.metadata.command.MirrorCommand.SetReadOnly;
import io.varve.metadata.command.MirrorCommand.SourceTopic;
import io.varve.metadata.command.MirrorCommand.StoreMirrorProgress;
import io.varve.metadata.command.MirrorCommand.TopicProgress;
import io.varve.metadata.command.MirrorCommand.TopicToPromote;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MirrorCodec;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.MirrorLink.Promotion;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.image.TopicMode.Pause;
import io.varve.metadata.image.TopicMode.PauseReason;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Pauses, promotion, demotion and adoption (X4, X14, X20 to X23). */
class TopicModeCommandsTest extends MirrorWorld {

    @Test
    void shouldPromoteInOneEntryThatRaisesEveryLeaderEpoch() {
        mirror("a", "b");
        List<Integer> leaders =
                topic("a").partitions().stream().map(PartitionImage::leader).toList();

        applyTwice(promotion(new TopicToPromote(uuid("a"), List.of(1, 1), List.of(7L, 8L))));

        assertThat(topic("a").mode()).isEqualTo(TopicMode.WRITABLE);
        assertThat(epochs("a")).containsExactly(2, 2);
        assertThat(topic("a").partitions()).map(PartitionImage::leader).isEqualTo(leaders);
        assertThat(link().promotedTopics())
                .isEqualTo(Map.of("a", new Promotion(uuid("source a"), List.of(7L, 8L), false, 5)));
        assertThat(epochs("b")).containsExactly(1, 1);
    }

    @Test
    void shouldPromoteNothingIfALeaderOrAPartitionIsNewUnlessForced() {
        mirror("a", "b", "c");
        sync(source("c", 3, Map.of()));
        var a = new TopicToPromote(uuid("a"), List.of(1, 1), List.of());
        refused(
                promotion(a, new TopicToPromote(uuid("c"), List.of(1, 1), List.of())),
                ERROR_REASON_FENCED_LEADER_EPOCH);

        world.fence(topic("b").partitions().get(0).leader());
        refused(promotion(new TopicToPromote(uuid("b"), List.of(1, 1), List.of())), ERROR_REASON_FENCED_LEADER_EPOCH);

        world.fence(1, 2, 3);
        applyTwice(promotion(forced("b")));
        assertThat(link().promotedTopics().get("b").forced()).isTrue();
    }

    @Test
    void shouldNeverCopyAPromotedTopicAgainEvenAfterItsDeletion() {
        mirror("a");
        applyTwice(promotion(forced("a")));
        applyTwice(new PauseMirrorTopics("old", List.of(uuid("a")), new Pause(PauseReason.STALE, "late")));
        assertThat(topic("a").mode()).isEqualTo(TopicMode.WRITABLE);
        world.apply(new DeleteTopics(List.of(new TopicToDelete(uuid("a"), "a"))));

        assertThat(sync(source("a", 2, Map.of())).get(0).error()).isPresent();
        assertThat(link().copiesTopic("a")).isFalse();
    }

    @Test
    void shouldPromoteOnlyTheLinksOwnTopics() {
        world.create("local", 1, 1, Map.of());

        refused(promotion(forced("local")), ERROR_REASON_INVALID_REQUEST);
        refused(promotion(forced("missing")), ERROR_REASON_UNKNOWN_TOPIC_ID);
    }

    @Test
    void shouldExcludeABoundedNumberOfPromotedGroups() {
        var groups =
                IntStream.range(0, MirrorLink.MAX_GROUPS).mapToObj(i -> "g" + i).toList();
        refused(new Promote("old", ANY_VERSION, List.of(), List.of("x".repeat(513)), 5), ERROR_REASON_INVALID_GROUP_ID);

        applyTwice(new Promote("old", ANY_VERSION, List.of(), groups, 5));

        assertThat(link().copiesGroup("g7")).isFalse();
        assertThat(link().copiesGroup("other")).isTrue();
        refused(new Promote("old", ANY_VERSION, List.of(), List.of("other"), 5), ERROR_REASON_POLICY_VIOLATION);
    }

    @Test
    void shouldKeepTheFirstFaultUnlessTheTopicHasDiverged() {
        mirror("a");

        assertThat(List.of(
                        PauseReason.OPERATOR,
                        PauseReason.STALE,
                        PauseReason.SOURCE_DELETED,
                        PauseReason.DIVERGED,
                        PauseReason.OPERATOR))
                .map(this::pause)
                .containsExactly(
                        PauseReason.OPERATOR,
                        PauseReason.STALE,
                        PauseReason.STALE,
                        PauseReason.DIVERGED,
                        PauseReason.DIVERGED);
        assertThat(epochs("a")).containsExactly(1, 1);
    }

    @Test
    void shouldStoreEveryPauseReason() {
        for (PauseReason reason : PauseReason.values()) {
            var pause = new Pause(reason, "x" + "\uD83D\uDE00".repeat(300));
            assertThat(MirrorCodec.pause(MirrorCodec.pause(pause))).isEqualTo(pause);
            assertThat(pause.message()).hasSize(Pause.MAX_MESSAGE_LENGTH - 1);
        }
    }

    @Test
    void shouldKeepTheConditionsOfAResumeUntilLaterProgressSaysCaughtUp() {
        mirror("a");
        var stale = progress(2000, 0);
        pause(PauseReason.DIVERGED);
        applyTwice(stale);
        assertThat(topic("a").mode().caughtUpMillis()).as("while paused").isEqualTo(CREATED_MILLIS);

        applyTwice(new ResumeMirrorTopics("old", List.of(uuid("a")), true));
        refused(stale, ERROR_REASON_INVALID_UPDATE_VERSION);
        applyTwice(progress(0, 3000));
        assertThat(topic("a").mode()).matches(mode -> mode.pause().isEmpty() && mode.acceptLoss() && mode.mustMatch());

        applyTwice(progress(4000, 2500));
        assertThat(topic("a").mode())
                .isEqualTo(new TopicMode(
                        TopicMode.Kind.MIRROR, "old", uuid("source a"), 4000, 3000, Optional.empty(), false, false));
    }

    @Test
    void shouldDemoteAndUndoAllTopicsOrNone() {
        world.create("t", 2, 3, Map.of());
        world.create(
                new TopicToCreate("__varve_x", uuid("internal"), 1, 1, new TreeMap<>(), Placement.seeded(1), true));
        mirror("m");
        refused(new SetReadOnly(List.of(uuid("t"), uuid("m")), true, 7), ERROR_REASON_POLICY_VIOLATION);
        refused(new SetReadOnly(List.of(uuid("m")), false, 7), ERROR_REASON_POLICY_VIOLATION);
        refused(new SetReadOnly(List.of(uuid("t"), uuid("internal")), true, 7), ERROR_REASON_INVALID_TOPIC_EXCEPTION);

        applyTwice(new SetReadOnly(List.of(uuid("t")), true, 7));
        assertThat(topic("t").mode()).isEqualTo(TopicMode.readOnly(7));
        assertThat(epochs("t")).containsExactly(2, 2);

        applyTwice(new SetReadOnly(List.of(uuid("t")), false, 8));
        assertThat(topic("t").mode()).isEqualTo(TopicMode.WRITABLE);
        assertThat(epochs("t")).containsExactly(3, 3);
    }

    @Test
    void shouldAdoptAReadOnlyTopicOnlyOnRequestAndKeepTheTimeOfItsDemotion() {
        world.create("t", 2, 3, Map.of("retention.ms", "1"));
        applyTwice(new SetReadOnly(List.of(uuid("t")), true, 7));
        assertThat(sync(source("t", 2, Map.of())).get(0).error().orElseThrow().hint())
                .contains("--adopt");
        assertThat(sync(adoption(1)).get(0).error().map(MetadataError::reason))
                .contains(ERROR_REASON_INVALID_PARTITIONS);

        assertThat(sync(adoption(3)).get(0).error()).isEmpty();

        assertThat(topic("t").mode())
                .isEqualTo(new TopicMode(
                        TopicMode.Kind.MIRROR, "old", uuid("source t"), 7, 0, Optional.empty(), false, true));
        assertThat(epochs("t")).containsExactly(3, 3, 1);
        assertThat(topic("t").configs()).isEmpty();
    }

    @Test
    void shouldFindAModeThatChangesWithinALeaderEpochOrNamesNoLink() {
        world.create("t", 1, 1, Map.of());
        var draft = world.draft();
        draft.emit(new TopicModeRecord(uuid("t"), TopicMode.readOnly(1)));
        assertThat(ImageInvariants.violation(draft).orElseThrow()).contains("within leader epoch 1");

        var unknownLink = new TopicModeRecord(uuid("t"), TopicMode.mirror("gone", uuid("s"), 1));
        assertThat(ImageInvariants.violation(world.image().plus(unknownLink))).isPresent();
        var noLink = new TopicModeRecord(uuid("t"), TopicMode.mirror("", uuid("s"), 1));
        assertThat(ImageInvariants.violation(world.image().plus(noLink))).isEmpty();
    }

    private static SourceTopic adoption(int partitions) {
        return new SourceTopic(source("t", partitions, Map.of()).topic(), uuid("source t"), true);
    }

    private PauseReason pause(PauseReason reason) {
        applyTwice(new PauseMirrorTopics("old", List.of(uuid("a")), new Pause(reason, "why")));
        return topic("a").mode().pause().orElseThrow().reason();
    }

    private StoreMirrorProgress progress(long caughtUpMillis, long checkpointMillis) {
        return new StoreMirrorProgress(
                "old", link().version(), List.of(new TopicProgress(uuid("a"), caughtUpMillis, checkpointMillis)));
    }

    private static TopicToPromote forced(String name) {
        return new TopicToPromote(uuid(name), List.of(), List.of());
    }

    private static Promote promotion(TopicToPromote... topics) {
        return new Promote("old", ANY_VERSION, List.of(topics), List.of(), 5);
    }
}
