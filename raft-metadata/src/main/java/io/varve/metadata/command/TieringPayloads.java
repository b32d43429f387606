// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.BeginRestore;
import io.varve.proto.metadata.v1.CommandType;
import io.varve.proto.metadata.v1.FinishRestore;
import io.varve.proto.metadata.v1.ForgetPrefix;
import io.varve.proto.metadata.v1.LoadRestore;

/** The payloads of commands about restores and purges. */
public final class TieringPayloads {
    public static final BodyCodec<CommandBody.BeginRestore> BEGIN_RESTORE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_BEGIN_RESTORE,
            CommandBody.BeginRestore.class,
            c -> BeginRestore.newBuilder()
                    .setTopic(TopicPayloads.topic(c.topic()))
                    .setSource(c.source().toProto())
                    .setStoreId(Uuids.toBytes(c.storeId()))
                    .build(),
            payload -> {
                var in = BeginRestore.parseFrom(payload);
                return new CommandBody.BeginRestore(
                        TopicPayloads.topic(in.getTopic()),
                        RemotePrefix.of(in.getSource()),
                        Uuids.fromBytes(in.getStoreId()));
            });

    public static final BodyCodec<CommandBody.LoadRestore> LOAD_RESTORE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_LOAD_RESTORE,
            CommandBody.LoadRestore.class,
            c -> LoadRestore.newBuilder()
                    .setTopicId(Uuids.toBytes(c.topicId()))
                    .setHighestEpoch(c.highestEpoch())
                    .build(),
            payload -> {
                var in = LoadRestore.parseFrom(payload);
                return new CommandBody.LoadRestore(Uuids.fromBytes(in.getTopicId()), in.getHighestEpoch());
            });

    public static final BodyCodec<CommandBody.FinishRestore> FINISH_RESTORE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_FINISH_RESTORE,
            CommandBody.FinishRestore.class,
            c -> FinishRestore.newBuilder()
                    .setTopicId(Uuids.toBytes(c.topicId()))
                    .build(),
            payload -> {
                var in = FinishRestore.parseFrom(payload);
                return new CommandBody.FinishRestore(Uuids.fromBytes(in.getTopicId()));
            });

    public static final BodyCodec<CommandBody.ForgetPrefix> FORGET_PREFIX = new BodyCodec<>(
            CommandType.COMMAND_TYPE_FORGET_PREFIX,
            CommandBody.ForgetPrefix.class,
            c -> ForgetPrefix.newBuilder().setPrefix(c.prefix().toProto()).build(),
            payload -> new CommandBody.ForgetPrefix(
                    RemotePrefix.of(ForgetPrefix.parseFrom(payload).getPrefix())));

    private TieringPayloads() {}
}
