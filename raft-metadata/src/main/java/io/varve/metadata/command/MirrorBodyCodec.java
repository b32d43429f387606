// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.varve.metadata.command.MirrorCommand.SourceTopic;
import io.varve.metadata.command.MirrorCommand.TopicProgress;
import io.varve.metadata.command.MirrorCommand.TopicToPromote;
import io.varve.metadata.image.MirrorCodec;
import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.CommandType;
import io.varve.proto.metadata.v1.DeleteLink;
import io.varve.proto.metadata.v1.PauseLink;
import io.varve.proto.metadata.v1.PauseMirrorTopics;
import io.varve.proto.metadata.v1.Promote;
import io.varve.proto.metadata.v1.ResumeMirrorTopics;
import io.varve.proto.metadata.v1.SetLink;
import io.varve.proto.metadata.v1.SetReadOnly;
import io.varve.proto.metadata.v1.StoreMirrorProgress;
import io.varve.proto.metadata.v1.SyncMirrorTopics;
import java.util.List;
import java.util.UUID;

/** The payloads of commands about mirror links and topic modes. */
final class MirrorBodyCodec {
    private MirrorBodyCodec() {}

    static CommandType type(MirrorCommand body) {
        if (body instanceof MirrorCommand.SetLink) {
            return CommandType.COMMAND_TYPE_SET_LINK;
        } else if (body instanceof MirrorCommand.PauseLink) {
            return CommandType.COMMAND_TYPE_PAUSE_LINK;
        } else if (body instanceof MirrorCommand.DeleteLink) {
            return CommandType.COMMAND_TYPE_DELETE_LINK;
        } else if (body instanceof MirrorCommand.SyncMirrorTopics) {
            return CommandType.COMMAND_TYPE_SYNC_MIRROR_TOPICS;
        } else if (body instanceof MirrorCommand.PauseMirrorTopics) {
            return CommandType.COMMAND_TYPE_PAUSE_MIRROR_TOPICS;
        } else if (body instanceof MirrorCommand.ResumeMirrorTopics) {
            return CommandType.COMMAND_TYPE_RESUME_MIRROR_TOPICS;
        } else if (body instanceof MirrorCommand.StoreMirrorProgress) {
            return CommandType.COMMAND_TYPE_STORE_MIRROR_PROGRESS;
        } else if (body instanceof MirrorCommand.Promote) {
            return CommandType.COMMAND_TYPE_PROMOTE;
        }
        return CommandType.COMMAND_TYPE_SET_READ_ONLY;
    }

    static MessageLite encode(MirrorCommand body) {
        if (body instanceof MirrorCommand.SetLink c) {
            return SetLink.newBuilder()
                    .setLink(c.link())
                    .setVersion(c.version())
                    .setSourceClusterId(c.sourceClusterId())
                    .setSettings(MirrorCodec.spec(c.spec()))
                    .build();
        } else if (body instanceof MirrorCommand.PauseLink c) {
            return PauseLink.newBuilder()
                    .setLink(c.link())
                    .setPaused(c.paused())
                    .build();
        } else if (body instanceof MirrorCommand.DeleteLink c) {
            return DeleteLink.newBuilder().setLink(c.link()).build();
        } else if (body instanceof MirrorCommand.SyncMirrorTopics c) {
            return encodeSync(c);
        } else if (body instanceof MirrorCommand.PauseMirrorTopics c) {
            return PauseMirrorTopics.newBuilder()
                    .setLink(c.link())
                    .addAllTopicIds(bytes(c.topicIds()))
                    .setPause(MirrorCodec.pause(c.pause()))
                    .build();
        } else if (body instanceof MirrorCommand.ResumeMirrorTopics c) {
            return ResumeMirrorTopics.newBuilder()
                    .setLink(c.link())
                    .addAllTopicIds(bytes(c.topicIds()))
                    .setAcceptLoss(c.acceptLoss())
                    .build();
        } else if (body instanceof MirrorCommand.StoreMirrorProgress c) {
            return encodeProgress(c);
        } else if (body instanceof MirrorCommand.Promote c) {
            return encodePromotion(c);
        }
        var c = (MirrorCommand.SetReadOnly) body;
        return SetReadOnly.newBuilder()
                .addAllTopicIds(bytes(c.topicIds()))
                .setReadOnly(c.readOnly())
                .setNowMs(c.nowMillis())
                .build();
    }

    private static SyncMirrorTopics encodeSync(MirrorCommand.SyncMirrorTopics c) {
        var out = SyncMirrorTopics.newBuilder()
                .setLink(c.link())
                .setVersion(c.version())
                .setNowMs(c.nowMillis());
        for (SourceTopic topic : c.topics()) {
            out.addTopics(SyncMirrorTopics.Topic.newBuilder()
                    .setTopic(TopicBodyCodec.topic(topic.topic()))
                    .setSourceTopicId(Uuids.toBytes(topic.sourceTopicId()))
                    .setAdopt(topic.adopt()));
        }
        return out.build();
    }

    private static StoreMirrorProgress encodeProgress(MirrorCommand.StoreMirrorProgress c) {
        var out = StoreMirrorProgress.newBuilder().setLink(c.link()).setVersion(c.version());
        for (TopicProgress topic : c.topics()) {
            out.addTopics(StoreMirrorProgress.Topic.newBuilder()
                    .setTopicId(Uuids.toBytes(topic.topicId()))
                    .setCaughtUpMs(topic.caughtUpMillis())
                    .setCheckpointMs(topic.checkpointMillis()));
        }
        return out.build();
    }

    private static Promote encodePromotion(MirrorCommand.Promote c) {
        var out = Promote.newBuilder()
                .setLink(c.link())
                .setVersion(c.version())
                .addAllGroups(c.groups())
                .setNowMs(c.nowMillis());
        for (TopicToPromote topic : c.topics()) {
            out.addTopics(Promote.Topic.newBuilder()
                    .setTopicId(Uuids.toBytes(topic.topicId()))
                    .addAllLeaderEpochs(topic.leaderEpochs())
                    .addAllEndOffsets(topic.endOffsets()));
        }
        return out.build();
    }

    static MirrorCommand decode(CommandType type, ByteString payload) throws InvalidProtocolBufferException {
        return switch (type) {
            case COMMAND_TYPE_SET_LINK -> {
                var in = SetLink.parseFrom(payload);
                yield new MirrorCommand.SetLink(
                        in.getLink(), in.getVersion(), in.getSourceClusterId(), MirrorCodec.spec(in.getSettings()));
            }
            case COMMAND_TYPE_PAUSE_LINK -> {
                var in = PauseLink.parseFrom(payload);
                yield new MirrorCommand.PauseLink(in.getLink(), in.getPaused());
            }
            case COMMAND_TYPE_DELETE_LINK ->
                new MirrorCommand.DeleteLink(DeleteLink.parseFrom(payload).getLink());
            case COMMAND_TYPE_SYNC_MIRROR_TOPICS -> decodeSync(SyncMirrorTopics.parseFrom(payload));
            case COMMAND_TYPE_PAUSE_MIRROR_TOPICS -> {
                var in = PauseMirrorTopics.parseFrom(payload);
                yield new MirrorCommand.PauseMirrorTopics(
                        in.getLink(), ids(in.getTopicIdsList()), MirrorCodec.pause(in.getPause()));
            }
            case COMMAND_TYPE_RESUME_MIRROR_TOPICS -> {
                var in = ResumeMirrorTopics.parseFrom(payload);
                yield new MirrorCommand.ResumeMirrorTopics(in.getLink(), ids(in.getTopicIdsList()), in.getAcceptLoss());
            }
            case COMMAND_TYPE_STORE_MIRROR_PROGRESS -> decodeProgress(StoreMirrorProgress.parseFrom(payload));
            case COMMAND_TYPE_PROMOTE -> decodePromotion(Promote.parseFrom(payload));
            case COMMAND_TYPE_SET_READ_ONLY -> {
                var in = SetReadOnly.parseFrom(payload);
                yield new MirrorCommand.SetReadOnly(ids(in.getTopicIdsList()), in.getReadOnly(), in.getNowMs());
            }
            default -> throw new IllegalStateException(type + " is not a mirror command");
        };
    }

    private static MirrorCommand decodeSync(SyncMirrorTopics in) {
        var topics = in.getTopicsList().stream()
                .map(t -> new SourceTopic(
                        TopicBodyCodec.topic(t.getTopic()), Uuids.fromBytes(t.getSourceTopicId()), t.getAdopt()));
        return new MirrorCommand.SyncMirrorTopics(in.getLink(), in.getVersion(), topics.toList(), in.getNowMs());
    }

    private static MirrorCommand decodeProgress(StoreMirrorProgress in) {
        var topics = in.getTopicsList().stream()
                .map(t -> new TopicProgress(Uuids.fromBytes(t.getTopicId()), t.getCaughtUpMs(), t.getCheckpointMs()));
        return new MirrorCommand.StoreMirrorProgress(in.getLink(), in.getVersion(), topics.toList());
    }

    private static MirrorCommand decodePromotion(Promote in) {
        var topics = in.getTopicsList().stream()
                .map(t -> new TopicToPromote(
                        Uuids.fromBytes(t.getTopicId()), t.getLeaderEpochsList(), t.getEndOffsetsList()));
        return new MirrorCommand.Promote(
                in.getLink(), in.getVersion(), topics.toList(), in.getGroupsList(), in.getNowMs());
    }

    private static List<ByteString> bytes(List<UUID> ids) {
        return ids.stream().map(Uuids::toBytes).toList();
    }

    private static List<UUID> ids(List<ByteString> bytes) {
        return bytes.stream().map(Uuids::fromBytes).toList();
    }
}
