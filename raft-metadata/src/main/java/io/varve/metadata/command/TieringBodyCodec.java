// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.varve.metadata.command.CommandBody.OfTiering;
import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.BeginRestore;
import io.varve.proto.metadata.v1.CommandType;
import io.varve.proto.metadata.v1.FinishRestore;
import io.varve.proto.metadata.v1.ForgetPrefix;
import io.varve.proto.metadata.v1.LoadRestore;

/** The payloads of commands about restores and purges. */
final class TieringBodyCodec {
    private TieringBodyCodec() {}

    static CommandType type(OfTiering body) {
        if (body instanceof CommandBody.BeginRestore) {
            return CommandType.COMMAND_TYPE_BEGIN_RESTORE;
        } else if (body instanceof CommandBody.LoadRestore) {
            return CommandType.COMMAND_TYPE_LOAD_RESTORE;
        }
        return body instanceof CommandBody.FinishRestore
                ? CommandType.COMMAND_TYPE_FINISH_RESTORE
                : CommandType.COMMAND_TYPE_FORGET_PREFIX;
    }

    static MessageLite encode(OfTiering body) {
        if (body instanceof CommandBody.BeginRestore c) {
            return BeginRestore.newBuilder()
                    .setTopic(TopicBodyCodec.topic(c.topic()))
                    .setSource(c.source().toProto())
                    .setStoreId(Uuids.toBytes(c.storeId()))
                    .build();
        } else if (body instanceof CommandBody.LoadRestore c) {
            return LoadRestore.newBuilder()
                    .setTopicId(Uuids.toBytes(c.topicId()))
                    .setHighestEpoch(c.highestEpoch())
                    .build();
        } else if (body instanceof CommandBody.FinishRestore c) {
            return FinishRestore.newBuilder()
                    .setTopicId(Uuids.toBytes(c.topicId()))
                    .build();
        }
        return ForgetPrefix.newBuilder()
                .setPrefix(((CommandBody.ForgetPrefix) body).prefix().toProto())
                .build();
    }

    static OfTiering decode(CommandType type, ByteString payload) throws InvalidProtocolBufferException {
        if (type == CommandType.COMMAND_TYPE_BEGIN_RESTORE) {
            var in = BeginRestore.parseFrom(payload);
            return new CommandBody.BeginRestore(
                    TopicBodyCodec.topic(in.getTopic()),
                    RemotePrefix.of(in.getSource()),
                    Uuids.fromBytes(in.getStoreId()));
        } else if (type == CommandType.COMMAND_TYPE_FINISH_RESTORE) {
            var in = FinishRestore.parseFrom(payload);
            return new CommandBody.FinishRestore(Uuids.fromBytes(in.getTopicId()));
        } else if (type == CommandType.COMMAND_TYPE_LOAD_RESTORE) {
            var in = LoadRestore.parseFrom(payload);
            return new CommandBody.LoadRestore(Uuids.fromBytes(in.getTopicId()), in.getHighestEpoch());
        }
        return new CommandBody.ForgetPrefix(
                RemotePrefix.of(ForgetPrefix.parseFrom(payload).getPrefix()));
    }
}
