// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.image.LinkSpec.Selection;
import io.varve.metadata.image.MetadataRecord.CopiedRecord;
import io.varve.metadata.image.MetadataRecord.LinkRecord;
import io.varve.metadata.image.MetadataRecord.LinkRemovedRecord;
import io.varve.metadata.image.MetadataRecord.OfLinks;
import io.varve.metadata.image.MetadataRecord.PromotedGroupRecord;
import io.varve.metadata.image.MetadataRecord.PromotedTopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MirrorLink.Promotion;
import io.varve.metadata.image.TopicMode.Kind;
import io.varve.metadata.image.TopicMode.Pause;
import io.varve.metadata.image.TopicMode.PauseReason;
import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.ImageRecord;
import io.varve.proto.metadata.v1.LinkSettings;
import io.varve.proto.metadata.v1.MirrorPause;
import java.util.List;
import java.util.Optional;

/** Converts mirror links, topic modes and their records to messages and back. */
public final class MirrorCodec {
    // The position in these lists is the number on disk, so they may only be extended.
    private static final List<Kind> KINDS = List.of(Kind.WRITABLE, Kind.READ_ONLY, Kind.MIRROR);
    private static final List<PauseReason> REASONS = List.of(
            PauseReason.OPERATOR,
            PauseReason.DIVERGED,
            PauseReason.STALE,
            PauseReason.SOURCE_DELETED,
            PauseReason.SOURCE_RECREATED,
            PauseReason.UNUSABLE_BATCH,
            PauseReason.OPEN_TRANSACTION,
            PauseReason.MISSING_TAIL);

    private MirrorCodec() {}

    static void encode(TopicModeRecord record, ImageRecord.Builder out) {
        TopicMode mode = record.mode();
        var encoded = out.getTopicModeBuilder()
                .setTopicId(Uuids.toBytes(record.topicId()))
                .setKindValue(KINDS.indexOf(mode.kind()))
                .setLink(mode.link())
                .setSourceTopicId(Uuids.toBytes(mode.sourceTopicId()))
                .setCaughtUpMs(mode.caughtUpMillis())
                .setCheckpointMs(mode.checkpointMillis())
                .setAcceptLoss(mode.acceptLoss())
                .setMustMatch(mode.mustMatch());
        mode.pause().map(MirrorCodec::pause).ifPresent(encoded::setPause);
    }

    static TopicModeRecord decode(io.varve.proto.metadata.v1.TopicModeRecord in) {
        var mode = new TopicMode(
                known(KINDS, in.getKindValue(), "mode"),
                in.getLink(),
                Uuids.fromBytes(in.getSourceTopicId()),
                in.getCaughtUpMs(),
                in.getCheckpointMs(),
                in.hasPause() ? Optional.of(pause(in.getPause())) : Optional.empty(),
                in.getAcceptLoss(),
                in.getMustMatch());
        return new TopicModeRecord(Uuids.fromBytes(in.getTopicId()), mode);
    }

    static void encode(OfLinks fact, ImageRecord.Builder out) {
        switch (fact) {
            case LinkRecord r -> {
                var link = out.getLinkBuilder()
                        .setName(r.name())
                        .setCreatedIndex(r.createdIndex())
                        .setVersion(r.version())
                        .setSourceClusterId(r.sourceClusterId())
                        .setSettings(spec(r.spec()));
                r.pause().ifPresent(link::setPause);
            }
            case LinkRemovedRecord r -> out.setLinkRemoved(r.name());
            case CopiedRecord r -> out.setCopied(copied(r));
            case PromotedTopicRecord r ->
                out.getPromotedTopicBuilder()
                        .setLink(r.link())
                        .setTopic(r.topic())
                        .setSourceTopicId(Uuids.toBytes(r.promotion().sourceTopicId()))
                        .addAllEndOffsets(r.promotion().endOffsets())
                        .setForced(r.promotion().forced())
                        .setPromotedMs(r.promotion().promotedMillis());
            case PromotedGroupRecord r ->
                out.getPromotedGroupBuilder().setLink(r.link()).setGroup(r.group());
        }
    }

    static OfLinks decode(ImageRecord in) {
        if (in.hasLink()) {
            var link = in.getLink();
            return new LinkRecord(
                    link.getName(),
                    link.getCreatedIndex(),
                    link.getVersion(),
                    link.getSourceClusterId(),
                    spec(link.getSettings()),
                    link.hasPause() ? Optional.of(link.getPause()) : Optional.empty());
        } else if (in.hasLinkRemoved()) {
            return new LinkRemovedRecord(in.getLinkRemoved());
        } else if (in.hasCopied()) {
            return copied(in.getCopied());
        } else if (in.hasPromotedTopic()) {
            var topic = in.getPromotedTopic();
            var promotion = new Promotion(
                    Uuids.fromBytes(topic.getSourceTopicId()),
                    topic.getEndOffsetsList(),
                    topic.getForced(),
                    topic.getPromotedMs());
            return new PromotedTopicRecord(topic.getLink(), topic.getTopic(), promotion);
        }
        return new PromotedGroupRecord(
                in.getPromotedGroup().getLink(), in.getPromotedGroup().getGroup());
    }

    public static io.varve.proto.metadata.v1.CopiedRecord copied(CopiedRecord r) {
        return io.varve.proto.metadata.v1.CopiedRecord.newBuilder()
                .setLink(r.link())
                .setKind(r.kind())
                .addAllAdded(r.added())
                .addAllRemoved(r.removed())
                .setStateMs(r.stateMillis())
                .build();
    }

    public static CopiedRecord copied(io.varve.proto.metadata.v1.CopiedRecord in) {
        return new CopiedRecord(
                in.getLink(),
                in.getKind(),
                List.copyOf(in.getAddedList()),
                List.copyOf(in.getRemovedList()),
                in.getStateMs());
    }

    public static LinkSettings spec(LinkSpec spec) {
        return LinkSettings.newBuilder()
                .addAllBootstrap(spec.bootstrap())
                .addAllTopics(spec.topics().include())
                .addAllExcludedTopics(spec.topics().exclude())
                .addAllGroups(spec.groups().include())
                .addAllExcludedGroups(spec.groups().exclude())
                .addAllConfigs(RecordCodec.configs(spec.configs()))
                .setThrottleBytesPerSecond(spec.throttleBytesPerSecond())
                .setAdopt(spec.adopt())
                .setCluster(spec.cluster())
                .setPrune(spec.prune())
                .build();
    }

    public static LinkSpec spec(LinkSettings in) {
        return new LinkSpec(
                in.getBootstrapList(),
                new Selection(in.getTopicsList(), in.getExcludedTopicsList()),
                new Selection(in.getGroupsList(), in.getExcludedGroupsList()),
                RecordCodec.configs(in.getConfigsList()),
                in.getThrottleBytesPerSecond(),
                in.getAdopt(),
                in.getCluster(),
                in.getPrune());
    }

    public static MirrorPause pause(Pause pause) {
        return MirrorPause.newBuilder()
                .setReasonValue(REASONS.indexOf(pause.reason()))
                .setMessage(pause.message())
                .build();
    }

    public static Pause pause(MirrorPause in) {
        return new Pause(known(REASONS, in.getReasonValue(), "pause reason"), in.getMessage());
    }

    private static <T> T known(List<T> values, int number, String what) {
        if (number < 0 || number >= values.size()) {
            throw new IllegalArgumentException(
                    "a topic has the unknown " + what + " " + number + ": this release is too old");
        }
        return values.get(number);
    }
}
