// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import com.google.protobuf.ByteString;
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
import io.varve.proto.metadata.v1.StoreCopied;
import io.varve.proto.metadata.v1.StoreMirrorProgress;
import io.varve.proto.metadata.v1.SyncMirrorTopics;
import java.util.List;
import java.util.UUID;

/** The payloads of commands about mirror links and topic modes. */
public final class MirrorPayloads {
    public static final BodyCodec<MirrorCommand.SetLink> SET_LINK = new BodyCodec<>(
            CommandType.COMMAND_TYPE_SET_LINK,
            MirrorCommand.SetLink.class,
            c -> SetLink.newBuilder()
                    .setLink(c.link())
                    .setVersion(c.version())
                    .setSourceClusterId(c.sourceClusterId())
                    .setSettings(MirrorCodec.spec(c.spec()))
                    .build(),
            payload -> {
                var in = SetLink.parseFrom(payload);
                return new MirrorCommand.SetLink(
                        in.getLink(), in.getVersion(), in.getSourceClusterId(), MirrorCodec.spec(in.getSettings()));
            });

    public static final BodyCodec<MirrorCommand.PauseLink> PAUSE_LINK = new BodyCodec<>(
            CommandType.COMMAND_TYPE_PAUSE_LINK,
            MirrorCommand.PauseLink.class,
            c -> PauseLink.newBuilder().setLink(c.link()).setPaused(c.paused()).build(),
            payload -> {
                var in = PauseLink.parseFrom(payload);
                return new MirrorCommand.PauseLink(in.getLink(), in.getPaused());
            });

    public static final BodyCodec<MirrorCommand.DeleteLink> DELETE_LINK = new BodyCodec<>(
            CommandType.COMMAND_TYPE_DELETE_LINK,
            MirrorCommand.DeleteLink.class,
            c -> DeleteLink.newBuilder().setLink(c.link()).build(),
            payload ->
                    new MirrorCommand.DeleteLink(DeleteLink.parseFrom(payload).getLink()));

    public static final BodyCodec<MirrorCommand.SyncMirrorTopics> SYNC_MIRROR_TOPICS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_SYNC_MIRROR_TOPICS,
            MirrorCommand.SyncMirrorTopics.class,
            c -> {
                var out = SyncMirrorTopics.newBuilder()
                        .setLink(c.link())
                        .setVersion(c.version())
                        .setNowMs(c.nowMillis());
                for (SourceTopic topic : c.topics()) {
                    out.addTopics(SyncMirrorTopics.Topic.newBuilder()
                            .setTopic(TopicPayloads.topic(topic.topic()))
                            .setSourceTopicId(Uuids.toBytes(topic.sourceTopicId()))
                            .setAdopt(topic.adopt()));
                }
                return out.build();
            },
            payload -> {
                var in = SyncMirrorTopics.parseFrom(payload);
                var topics = in.getTopicsList().stream()
                        .map(t -> new SourceTopic(
                                TopicPayloads.topic(t.getTopic()),
                                Uuids.fromBytes(t.getSourceTopicId()),
                                t.getAdopt()));
                return new MirrorCommand.SyncMirrorTopics(
                        in.getLink(), in.getVersion(), topics.toList(), in.getNowMs());
            });

    public static final BodyCodec<MirrorCommand.PauseMirrorTopics> PAUSE_MIRROR_TOPICS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_PAUSE_MIRROR_TOPICS,
            MirrorCommand.PauseMirrorTopics.class,
            c -> PauseMirrorTopics.newBuilder()
                    .setLink(c.link())
                    .addAllTopicIds(bytes(c.topicIds()))
                    .setPause(MirrorCodec.pause(c.pause()))
                    .build(),
            payload -> {
                var in = PauseMirrorTopics.parseFrom(payload);
                return new MirrorCommand.PauseMirrorTopics(
                        in.getLink(), ids(in.getTopicIdsList()), MirrorCodec.pause(in.getPause()));
            });

    public static final BodyCodec<MirrorCommand.ResumeMirrorTopics> RESUME_MIRROR_TOPICS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_RESUME_MIRROR_TOPICS,
            MirrorCommand.ResumeMirrorTopics.class,
            c -> ResumeMirrorTopics.newBuilder()
                    .setLink(c.link())
                    .addAllTopicIds(bytes(c.topicIds()))
                    .setAcceptLoss(c.acceptLoss())
                    .build(),
            payload -> {
                var in = ResumeMirrorTopics.parseFrom(payload);
                return new MirrorCommand.ResumeMirrorTopics(
                        in.getLink(), ids(in.getTopicIdsList()), in.getAcceptLoss());
            });

    public static final BodyCodec<MirrorCommand.StoreMirrorProgress> STORE_MIRROR_PROGRESS = new BodyCodec<>(
            CommandType.COMMAND_TYPE_STORE_MIRROR_PROGRESS,
            MirrorCommand.StoreMirrorProgress.class,
            c -> {
                var out = StoreMirrorProgress.newBuilder().setLink(c.link()).setVersion(c.version());
                for (TopicProgress topic : c.topics()) {
                    out.addTopics(StoreMirrorProgress.Topic.newBuilder()
                            .setTopicId(Uuids.toBytes(topic.topicId()))
                            .setCaughtUpMs(topic.caughtUpMillis())
                            .setCheckpointMs(topic.checkpointMillis()));
                }
                return out.build();
            },
            payload -> {
                var in = StoreMirrorProgress.parseFrom(payload);
                var topics = in.getTopicsList().stream()
                        .map(t -> new TopicProgress(
                                Uuids.fromBytes(t.getTopicId()), t.getCaughtUpMs(), t.getCheckpointMs()));
                return new MirrorCommand.StoreMirrorProgress(in.getLink(), in.getVersion(), topics.toList());
            });

    public static final BodyCodec<MirrorCommand.Promote> PROMOTE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_PROMOTE,
            MirrorCommand.Promote.class,
            c -> {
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
            },
            payload -> {
                var in = Promote.parseFrom(payload);
                var topics = in.getTopicsList().stream()
                        .map(t -> new TopicToPromote(
                                Uuids.fromBytes(t.getTopicId()), t.getLeaderEpochsList(), t.getEndOffsetsList()));
                return new MirrorCommand.Promote(
                        in.getLink(), in.getVersion(), topics.toList(), in.getGroupsList(), in.getNowMs());
            });

    public static final BodyCodec<MirrorCommand.SetReadOnly> SET_READ_ONLY = new BodyCodec<>(
            CommandType.COMMAND_TYPE_SET_READ_ONLY,
            MirrorCommand.SetReadOnly.class,
            c -> SetReadOnly.newBuilder()
                    .addAllTopicIds(bytes(c.topicIds()))
                    .setReadOnly(c.readOnly())
                    .setNowMs(c.nowMillis())
                    .build(),
            payload -> {
                var in = SetReadOnly.parseFrom(payload);
                return new MirrorCommand.SetReadOnly(ids(in.getTopicIdsList()), in.getReadOnly(), in.getNowMs());
            });

    public static final BodyCodec<MirrorCommand.StoreCopied> STORE_COPIED = new BodyCodec<>(
            CommandType.COMMAND_TYPE_STORE_COPIED,
            MirrorCommand.StoreCopied.class,
            c -> StoreCopied.newBuilder()
                    .setChange(MirrorCodec.copied(c.change()))
                    .setVersion(c.version())
                    .build(),
            payload -> {
                var in = StoreCopied.parseFrom(payload);
                return new MirrorCommand.StoreCopied(MirrorCodec.copied(in.getChange()), in.getVersion());
            });

    private MirrorPayloads() {}

    private static List<ByteString> bytes(List<UUID> ids) {
        return ids.stream().map(Uuids::toBytes).toList();
    }

    private static List<UUID> ids(List<ByteString> bytes) {
        return bytes.stream().map(Uuids::fromBytes).toList();
    }
}
