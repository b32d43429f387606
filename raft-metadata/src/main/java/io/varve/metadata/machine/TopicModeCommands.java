// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.MirrorCommand.PauseMirrorTopics;
import io.varve.metadata.command.MirrorCommand.Promote;
import io.varve.metadata.command.MirrorCommand.ResumeMirrorTopics;
import io.varve.metadata.command.MirrorCommand.SetReadOnly;
import io.varve.metadata.command.MirrorCommand.StoreMirrorProgress;
import io.varve.metadata.command.MirrorCommand.TopicProgress;
import io.varve.metadata.command.MirrorCommand.TopicToPromote;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.PromotedGroupRecord;
import io.varve.metadata.image.MetadataRecord.PromotedTopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.MirrorLink.Promotion;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.Leadership;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.image.TopicMode.Pause;
import io.varve.metadata.image.TopicMode.PauseReason;
import io.varve.proto.v1.ErrorReason;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.UnaryOperator;

/** Commands that change the modes of existing topics. Each checks all of its topics before it changes one. */
final class TopicModeCommands {

    private TopicModeCommands() {}

    /** X4: the new leader epoch fences whatever was started under the old mode. */
    static void changeKind(Draft draft, TopicImage topic, TopicMode next) {
        draft.emit(new TopicModeRecord(topic.id(), next));
        raiseLeaderEpochs(draft, topic);
    }

    static void raiseLeaderEpochs(Draft draft, TopicImage topic) {
        for (PartitionImage p : topic.partitions()) {
            var leadership = new Leadership(
                    p.leader(), p.leaderEpoch() + 1, p.leadership().chosen());
            draft.emit(topic.id(), p.next(p.inSync(), leadership));
        }
    }

    static CommandResult pause(Draft draft, MirrorLink link, PauseMirrorTopics c) {
        for (UUID id : c.topicIds()) {
            update(draft, link.name(), id, mode -> replaces(c.pause(), mode) ? mode.paused(c.pause()) : mode);
        }
        return new Done();
    }

    /** X14: a divergence must not be hidden, because it decides how the topic may resume. */
    private static boolean replaces(Pause next, TopicMode mode) {
        PauseReason current = mode.pause().map(Pause::reason).orElse(null);
        return current == null
                || (current != next.reason()
                        && (current == PauseReason.OPERATOR || next.reason() == PauseReason.DIVERGED));
    }

    static CommandResult resume(Draft draft, MirrorLink link, ResumeMirrorTopics c) {
        for (UUID id : c.topicIds()) {
            update(draft, link.name(), id, mode -> mode.resumed(c.acceptLoss()));
        }
        // Progress from before the pause must not end acceptLoss or mustMatch.
        return done(draft, link);
    }

    static CommandResult storeProgress(Draft draft, MirrorLink link, StoreMirrorProgress c) {
        for (TopicProgress topic : c.topics()) {
            update(
                    draft,
                    link.name(),
                    topic.topicId(),
                    mode -> mode.pause().isPresent()
                            ? mode
                            : mode.progressed(topic.caughtUpMillis(), topic.checkpointMillis()));
        }
        return new Done();
    }

    private static void update(Draft draft, String link, UUID topicId, UnaryOperator<TopicMode> change) {
        draft.image()
                .topic(topicId)
                .map(TopicImage::mode)
                .filter(mode -> mode.isMirrorOf(link))
                .ifPresent(mode -> {
                    TopicMode next = change.apply(mode);
                    if (!next.equals(mode)) {
                        draft.emit(new TopicModeRecord(topicId, next));
                    }
                });
    }

    /** Gives the link a new version if the command changed anything. */
    private static CommandResult done(Draft draft, MirrorLink link) {
        if (!draft.isEmpty()) {
            draft.emit(link.record(draft.context().index(), link.pause()));
        }
        return new Done();
    }

    static CommandResult promote(Draft draft, MirrorLink link, Promote c) {
        var groups = new TreeSet<>(c.groups());
        groups.removeIf(link.promotedGroups()::contains);
        Optional<MetadataError> refusal = groupRefusal(link, groups);
        for (TopicToPromote topic : c.topics()) {
            refusal = refusal.or(() -> promotionRefusal(draft.image(), link, topic));
        }
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        for (TopicToPromote wanted : c.topics()) {
            TopicImage topic = draft.image().topic(wanted.topicId()).orElseThrow();
            if (topic.mode().isMirrorOf(link.name())) {
                boolean forced = wanted.leaderEpochs().isEmpty();
                var promotion = new Promotion(topic.mode().sourceTopicId(), wanted.endOffsets(), forced, c.nowMillis());
                draft.emit(new PromotedTopicRecord(link.name(), topic.name(), promotion));
                changeKind(draft, topic, TopicMode.WRITABLE);
            }
        }
        groups.forEach(group -> draft.emit(new PromotedGroupRecord(link.name(), group)));
        return done(draft, link);
    }

    private static Optional<MetadataError> groupRefusal(MirrorLink link, SortedSet<String> groups) {
        int total = link.promotedGroups().size() + groups.size();
        String hint = "promote the topics instead, which ends the copy of all their offsets";
        if (total > MirrorLink.MAX_GROUPS) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "mirror link " + link.name() + " would have " + total + " promoted groups, and the limit is "
                            + MirrorLink.MAX_GROUPS,
                    hint));
        }
        return groups.stream()
                .filter(group -> group.isEmpty() || group.length() > MirrorLink.MAX_ID_LENGTH)
                .findFirst()
                .map(group -> MetadataError.of(
                        ErrorReason.ERROR_REASON_INVALID_GROUP_ID,
                        "the id of a promoted group must have 1 to " + MirrorLink.MAX_ID_LENGTH + " characters, not "
                                + group.length(),
                        hint));
    }

    private static Optional<MetadataError> promotionRefusal(
            MetadataImage image, MirrorLink link, TopicToPromote wanted) {
        TopicImage topic = image.topic(wanted.topicId()).orElse(null);
        if (topic == null) {
            return Optional.of(CommandErrors.unknownTopic(wanted.topicId()));
        }
        if (!topic.mode().isMirrorOf(link.name())) {
            return link.promotedTopics().containsKey(topic.name())
                    ? Optional.empty()
                    : Optional.of(MetadataError.of(
                            ErrorReason.ERROR_REASON_INVALID_REQUEST,
                            "topic " + topic.name() + " is not a mirror of link " + link.name(),
                            "list the link's topics with varve mirror status " + link.name()));
        }
        var epochs =
                topic.partitions().stream().map(PartitionImage::leaderEpoch).toList();
        boolean current =
                (wanted.leaderEpochs().isEmpty() || wanted.leaderEpochs().equals(epochs)) // X20
                        && wanted.endOffsets().size() <= epochs.size();
        return current
                ? Optional.empty()
                : Optional.of(MetadataError.of(
                        ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH,
                        "the leaders or partitions of topic " + topic.name() + " changed during its promotion",
                        "repeat the command"));
    }

    static CommandResult setReadOnly(Draft draft, SetReadOnly c) {
        for (UUID id : c.topicIds()) {
            TopicImage topic = draft.image().topic(id).orElse(null);
            if (topic == null) {
                return new Rejected(CommandErrors.unknownTopic(id));
            } else if (topic.internal()) {
                return LinkCommands.refused(
                        ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION,
                        "topic " + topic.name() + " is an internal topic of the cluster and is always writable",
                        "name only your own topics");
            } else if (topic.mode().isMirror()) {
                return new Rejected(MirrorGuard.refusal(
                        topic, c.readOnly() ? "it cannot be demoted" : "only a promotion makes it writable"));
            }
        }
        TopicMode next = c.readOnly() ? TopicMode.readOnly(c.nowMillis()) : TopicMode.WRITABLE;
        for (UUID id : c.topicIds()) {
            TopicImage topic = draft.image().topic(id).orElseThrow();
            if (topic.mode().kind() != next.kind()) {
                changeKind(draft, topic, next);
            }
        }
        return new Done();
    }
}
