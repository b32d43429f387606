// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataRecord.CopiedRecord;
import io.varve.metadata.image.TopicMode.Pause;
import java.util.List;
import java.util.UUID;

/**
 * A change of mirror links or topic modes. <i>Immutable.</i> Each can be repeated. {@link SyncMirrorTopics} answers with one result for each topic; the
 * others apply all of their changes and answer {@code Done}, or apply none.
 *
 * <p>An unknown link is refused with RESOURCE_NOT_FOUND, and a {@code version} that is not the link's with INVALID_UPDATE_VERSION.
 */
public sealed interface MirrorCommand extends CommandBody.OfMirror {

    /** In place of a link's version: the command does not depend on it. */
    long ANY_VERSION = -1;

    /** In place of a link's version in {@link SetLink}: the link is to be created. */
    long NEW_LINK = 0;

    /** A command for one link. */
    sealed interface OfLink extends MirrorCommand {
        String link();

        /** Returns the version that the link must have. A record overrides this with a component of the same name. */
        default long version() {
            return ANY_VERSION;
        }
    }

    /**
     * Creates or alters a link. Creating an equal link again changes nothing; a different one is refused with DUPLICATE_RESOURCE. The source's cluster
     * id cannot be altered. Mirror topics that are no longer selected remain mirrors.
     *
     * @param version {@link #NEW_LINK}, or the version that is altered
     */
    record SetLink(String link, long version, String sourceClusterId, LinkSpec spec) implements OfLink {}

    /** Pauses or resumes a whole link. Its topics keep their own pauses. */
    record PauseLink(String link, boolean paused) implements OfLink {}

    /** Deletes a link with its promotions. It is refused with POLICY_VIOLATION while the link has mirror topics. */
    record DeleteLink(String link) implements OfLink {}

    /**
     * Makes local topics follow the source's (X15): it creates missing mirrors, adopts read-only topics, adds partitions and sets copied configs. A
     * paused link refuses it. A local topic that is not this link's mirror fails with TOPIC_ALREADY_EXISTS, and a mirror of another source topic id with
     * UNKNOWN_TOPIC_ID. If only a topic's partitions or only its configs are refused, the other change is still made.
     *
     * @param nowMillis the first caught-up time of new mirrors (X13)
     */
    record SyncMirrorTopics(String link, long version, List<SourceTopic> topics, long nowMillis) implements OfLink {
        public SyncMirrorTopics {
            topics = List.copyOf(topics);
        }
    }

    /**
     * One topic of the source.
     *
     * @param topic its name, its number of partitions and all its copied configs, to which the machine adds the link's own ({@code
     *     MirrorConfigs.merge}); the id, the replication factor and configs that are not copied are used only if the topic is created
     * @param adopt whether a read-only topic of this name becomes the mirror (X23)
     */
    record SourceTopic(CommandBody.TopicToCreate topic, UUID sourceTopicId, boolean adopt) {}

    /**
     * Pauses mirror topics (X14). Topics that are no longer this link's mirrors are skipped. A topic that is already paused keeps its reason, unless that
     * is OPERATOR or the new one is DIVERGED.
     */
    record PauseMirrorTopics(String link, List<UUID> topicIds, Pause pause) implements OfLink {
        public PauseMirrorTopics {
            topicIds = List.copyOf(topicIds);
        }
    }

    /** Resumes mirror topics (X14). Topics that are no longer this link's mirrors are skipped. */
    record ResumeMirrorTopics(String link, List<UUID> topicIds, boolean acceptLoss) implements OfLink {
        public ResumeMirrorTopics {
            topicIds = List.copyOf(topicIds);
        }
    }

    /** Stores the times of X13 and X16, which never fall. Topics that are paused or are no longer this link's mirrors are skipped. */
    record StoreMirrorProgress(String link, long version, List<TopicProgress> topics) implements OfLink {
        public StoreMirrorProgress {
            topics = List.copyOf(topics);
        }
    }

    /** Stores what a link has copied (X27). Without a change, it only tests the version (X28). */
    record StoreCopied(CopiedRecord change, long version) implements OfLink {
        @Override
        public String link() {
            return change.link();
        }
    }

    /** A time of 0 is left unchanged. A caught-up time also ends the topic's {@code acceptLoss} and {@code mustMatch}. */
    record TopicProgress(UUID topicId, long caughtUpMillis, long checkpointMillis) {}

    /**
     * Makes mirror topics writable and excludes groups from the link, in one entry (X20, X22). Topics and groups that this link has already promoted are
     * skipped. It is refused with FENCED_LEADER_EPOCH if a leader epoch is not the expected one.
     */
    record Promote(String link, long version, List<TopicToPromote> topics, List<String> groups, long nowMillis)
            implements OfLink {
        public Promote {
            topics = List.copyOf(topics);
            groups = List.copyOf(groups);
        }
    }

    /**
     * @param leaderEpochs the expected epoch of every partition; empty for a forced promotion
     * @param endOffsets the final end offset of every partition (X21); empty if they are unknown
     */
    record TopicToPromote(UUID topicId, List<Integer> leaderEpochs, List<Long> endOffsets) {
        public TopicToPromote {
            leaderEpochs = List.copyOf(leaderEpochs);
            endOffsets = List.copyOf(endOffsets);
        }
    }

    /**
     * Demotes writable topics, or makes read-only topics writable again (X21). Topics that already have that mode are skipped; mirrors and internal
     * topics are refused.
     */
    record SetReadOnly(List<UUID> topicIds, boolean readOnly, long nowMillis) implements MirrorCommand {
        public SetReadOnly {
            topicIds = List.copyOf(topicIds);
        }
    }
}
