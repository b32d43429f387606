// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.command.CommandBody.DeleteUser;
import io.varve.metadata.command.CommandBody.OfSecurity;
import io.varve.metadata.command.CommandBody.RevokeCertificate;
import io.varve.metadata.command.CommandBody.SetAccessMode;
import io.varve.metadata.command.CommandBody.SetQuota;
import io.varve.metadata.command.CommandBody.SetUser;
import io.varve.metadata.image.SecurityCodec;
import io.varve.proto.metadata.v1.CommandType;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/** The payload of commands about users and rules. */
final class SecurityBodyCodec {

    private SecurityBodyCodec() {}

    static CommandType type(OfSecurity body) {
        if (body instanceof SetAccessMode) {
            return CommandType.COMMAND_TYPE_SET_ACCESS_MODE;
        } else if (body instanceof SetUser) {
            return CommandType.COMMAND_TYPE_SET_USER;
        } else if (body instanceof DeleteUser) {
            return CommandType.COMMAND_TYPE_DELETE_USER;
        } else if (body instanceof SetQuota) {
            return CommandType.COMMAND_TYPE_SET_QUOTA;
        } else if (body instanceof RevokeCertificate) {
            return CommandType.COMMAND_TYPE_REVOKE_CERTIFICATE;
        }
        return CommandType.COMMAND_TYPE_CHANGE_RULES;
    }

    static MessageLite encode(OfSecurity body) {
        if (body instanceof SetAccessMode c) {
            return io.varve.proto.metadata.v1.SetAccessMode.newBuilder()
                    .setMode(SecurityCodec.mode(c.mode()))
                    .setSecret(SecurityCodec.bytes(c.secret()))
                    .setOnlyFirst(c.onlyFirst())
                    .build();
        } else if (body instanceof SetUser c) {
            var out = io.varve.proto.metadata.v1.SetUser.newBuilder()
                    .setName(c.name())
                    .addAllVerifiers(
                            c.verifiers().stream().map(SecurityCodec::verifier).toList())
                    .addAllRemoved(
                            c.removed().stream().map(SecurityCodec::mechanism).toList())
                    .setMustBeNew(c.mustBeNew())
                    .setMustExist(c.mustExist());
            c.isSuper().ifPresent(out::setSuperUser);
            return out.build();
        } else if (body instanceof DeleteUser c) {
            return io.varve.proto.metadata.v1.DeleteUser.newBuilder()
                    .setName(c.name())
                    .setKeepRules(c.keepRules())
                    .build();
        } else if (body instanceof ChangeRules c) {
            return io.varve.proto.metadata.v1.ChangeRules.newBuilder()
                    .addAllAdded(c.added().stream().map(SecurityCodec::rule).toList())
                    .addAllRemoved(c.removed().stream().map(SecurityCodec::rule).toList())
                    .build();
        } else if (body instanceof SetQuota c) {
            var out = io.varve.proto.metadata.v1.SetQuota.newBuilder().setPrincipal(c.principal());
            c.produce().ifPresent(out::setProduceBytesPerSecond);
            c.consume().ifPresent(out::setConsumeBytesPerSecond);
            return out.build();
        } else if (body instanceof RevokeCertificate c) {
            return io.varve.proto.metadata.v1.RevokeCertificate.newBuilder()
                    .setSerial(c.serial())
                    .build();
        }
        throw new IllegalStateException("unknown command " + body);
    }

    static CommandBody setAccessMode(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.SetAccessMode.parseFrom(payload);
        return new SetAccessMode(
                SecurityCodec.mode(in.getMode()), SecurityCodec.hidden(in.getSecret()), in.getOnlyFirst());
    }

    static CommandBody setUser(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.SetUser.parseFrom(payload);
        return new SetUser(
                in.getName(),
                in.hasSuperUser() ? Optional.of(in.getSuperUser()) : Optional.empty(),
                in.getVerifiersList().stream().map(SecurityCodec::verifier).toList(),
                in.getRemovedList().stream().map(SecurityCodec::mechanism).collect(Collectors.toSet()),
                in.getMustBeNew(),
                in.getMustExist());
    }

    static CommandBody deleteUser(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.DeleteUser.parseFrom(payload);
        return new DeleteUser(in.getName(), in.getKeepRules());
    }

    static CommandBody changeRules(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.ChangeRules.parseFrom(payload);
        return new ChangeRules(
                in.getAddedList().stream().map(SecurityCodec::rule).toList(),
                in.getRemovedList().stream().map(SecurityCodec::rule).toList());
    }

    static CommandBody setQuota(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.SetQuota.parseFrom(payload);
        return new SetQuota(
                in.getPrincipal(),
                in.hasProduceBytesPerSecond() ? OptionalLong.of(in.getProduceBytesPerSecond()) : OptionalLong.empty(),
                in.hasConsumeBytesPerSecond() ? OptionalLong.of(in.getConsumeBytesPerSecond()) : OptionalLong.empty());
    }

    static CommandBody revokeCertificate(ByteString payload) throws InvalidProtocolBufferException {
        return new RevokeCertificate(
                io.varve.proto.metadata.v1.RevokeCertificate.parseFrom(payload).getSerial());
    }
}
