// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.command.CommandBody.DeleteUser;
import io.varve.metadata.command.CommandBody.RevokeCertificate;
import io.varve.metadata.command.CommandBody.SetAccessMode;
import io.varve.metadata.command.CommandBody.SetQuota;
import io.varve.metadata.command.CommandBody.SetUser;
import io.varve.metadata.image.SecurityCodec;
import io.varve.proto.metadata.v1.CommandType;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/** The payloads of commands about users, ACLs, quotas and certificates. */
public final class SecurityPayloads {
    public static final BodyCodec<SetAccessMode> SET_ACCESS_MODE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_SET_ACCESS_MODE,
            SetAccessMode.class,
            c -> io.varve.proto.metadata.v1.SetAccessMode.newBuilder()
                    .setMode(SecurityCodec.mode(c.mode()))
                    .setSecret(SecurityCodec.bytes(c.secret()))
                    .setOnlyFirst(c.onlyFirst())
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.SetAccessMode.parseFrom(payload);
                return new SetAccessMode(
                        SecurityCodec.mode(in.getMode()), SecurityCodec.secret(in.getSecret()), in.getOnlyFirst());
            });

    public static final BodyCodec<SetUser> SET_USER = new BodyCodec<>(
            CommandType.COMMAND_TYPE_SET_USER,
            SetUser.class,
            c -> {
                var out = io.varve.proto.metadata.v1.SetUser.newBuilder()
                        .setName(c.name())
                        .addAllVerifiers(c.verifiers().stream()
                                .map(SecurityCodec::verifier)
                                .toList())
                        .addAllRemoved(c.removed().stream()
                                .map(SecurityCodec::mechanism)
                                .toList())
                        .setMustBeNew(c.mustBeNew())
                        .setMustExist(c.mustExist());
                c.isSuper().ifPresent(out::setSuperUser);
                return out.build();
            },
            payload -> {
                var in = io.varve.proto.metadata.v1.SetUser.parseFrom(payload);
                return new SetUser(
                        in.getName(),
                        in.hasSuperUser() ? Optional.of(in.getSuperUser()) : Optional.empty(),
                        in.getVerifiersList().stream()
                                .map(SecurityCodec::verifier)
                                .toList(),
                        in.getRemovedList().stream()
                                .map(SecurityCodec::mechanism)
                                .collect(Collectors.toSet()),
                        in.getMustBeNew(),
                        in.getMustExist());
            });

    public static final BodyCodec<DeleteUser> DELETE_USER = new BodyCodec<>(
            CommandType.COMMAND_TYPE_DELETE_USER,
            DeleteUser.class,
            c -> io.varve.proto.metadata.v1.DeleteUser.newBuilder()
                    .setName(c.name())
                    .setKeepRules(c.keepRules())
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.DeleteUser.parseFrom(payload);
                return new DeleteUser(in.getName(), in.getKeepRules());
            });

    public static final BodyCodec<ChangeRules> CHANGE_RULES = new BodyCodec<>(
            CommandType.COMMAND_TYPE_CHANGE_RULES,
            ChangeRules.class,
            c -> io.varve.proto.metadata.v1.ChangeRules.newBuilder()
                    .addAllAdded(c.added().stream().map(SecurityCodec::rule).toList())
                    .addAllRemoved(c.removed().stream().map(SecurityCodec::rule).toList())
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.ChangeRules.parseFrom(payload);
                return new ChangeRules(
                        in.getAddedList().stream().map(SecurityCodec::rule).toList(),
                        in.getRemovedList().stream().map(SecurityCodec::rule).toList());
            });

    public static final BodyCodec<SetQuota> SET_QUOTA = new BodyCodec<>(
            CommandType.COMMAND_TYPE_SET_QUOTA,
            SetQuota.class,
            c -> {
                var out = io.varve.proto.metadata.v1.SetQuota.newBuilder().setPrincipal(c.principal());
                c.produce().ifPresent(out::setProduceBytesPerSecond);
                c.consume().ifPresent(out::setConsumeBytesPerSecond);
                return out.build();
            },
            payload -> {
                var in = io.varve.proto.metadata.v1.SetQuota.parseFrom(payload);
                return new SetQuota(
                        in.getPrincipal(),
                        in.hasProduceBytesPerSecond()
                                ? OptionalLong.of(in.getProduceBytesPerSecond())
                                : OptionalLong.empty(),
                        in.hasConsumeBytesPerSecond()
                                ? OptionalLong.of(in.getConsumeBytesPerSecond())
                                : OptionalLong.empty());
            });

    public static final BodyCodec<RevokeCertificate> REVOKE_CERTIFICATE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_REVOKE_CERTIFICATE,
            RevokeCertificate.class,
            c -> io.varve.proto.metadata.v1.RevokeCertificate.newBuilder()
                    .setSerial(c.serial())
                    .build(),
            payload -> new RevokeCertificate(io.varve.proto.metadata.v1.RevokeCertificate.parseFrom(payload)
                    .getSerial()));

    private SecurityPayloads() {}
}
