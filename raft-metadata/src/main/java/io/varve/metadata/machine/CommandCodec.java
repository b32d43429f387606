// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.metadata.command.BodyCodec;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.command.StoreCheck;
import io.varve.metadata.image.RecordCodec;
import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.Command;
import io.varve.proto.metadata.v1.CommandType;
import java.util.Optional;

/**
 * Converts commands with their envelopes to bytes and back.
 *
 * <p>{@link #decode} reports invalid input in its result, and distinguishes a newer release's command from a malformed one. A voter may skip a
 * malformed command, because every voter does, but it must never skip one that other voters apply.
 */
public final class CommandCodec {

    /** The version of the envelope. */
    static final int FORMAT = 1;

    /** The version of the payloads' semantics, which is the same for all commands. */
    static final int VERSION = 1;

    private CommandCodec() {}

    /** The result of decoding. */
    public sealed interface Decoded {
        /** A valid command. */
        record Understood(MetadataCommand command) implements Decoded {}

        /** A command of a newer release. A voter that finds it in the log must stop. */
        record TooNew(String why) implements Decoded {}

        /** Bytes that are not a valid command. */
        record Malformed(String why) implements Decoded {}
    }

    public static byte[] encode(MetadataCommand command) {
        BodyCodec<?> codec = CommandTable.of(command.body()).codec();
        var out = Command.newBuilder()
                .setFormat(FORMAT)
                .setType(codec.type())
                .setVersion(VERSION)
                .setControllerEpoch(command.controllerEpoch())
                .setNowMs(command.nowMillis())
                .setPrincipal(command.principal())
                .setValidateOnly(command.validateOnly())
                .setPayload(codec.encode(command.body()));
        command.requestId().ifPresent(id -> out.setRequestId(RecordCodec.request(id)));
        command.storeCheck().storeId().map(Uuids::toBytes).ifPresent(out::setStoreId);
        if (!command.storeCheck().problem().isEmpty()) {
            out.setStoreProblem(command.storeCheck().problem());
        }
        return out.build().toByteArray();
    }

    public static Decoded decode(byte[] bytes) {
        try {
            var in = Command.parseFrom(bytes);
            if (in.getFormat() == 0 || in.getType() == CommandType.COMMAND_TYPE_UNSPECIFIED) {
                return new Decoded.Malformed("the command has no format or type");
            }
            if (in.getFormat() != FORMAT || in.getType() == CommandType.UNRECOGNIZED || in.getVersion() > VERSION) {
                return new Decoded.TooNew("the command has format " + in.getFormat() + ", type " + in.getTypeValue()
                        + ", version " + in.getVersion() + ", but this release supports only format " + FORMAT
                        + ", types up to " + CommandTable.highestType() + ", version " + VERSION);
            }
            return new Decoded.Understood(new MetadataCommand(
                    in.getControllerEpoch(),
                    in.hasRequestId() ? Optional.of(RecordCodec.request(in.getRequestId())) : Optional.empty(),
                    in.getNowMs(),
                    in.getPrincipal(),
                    CommandTable.of(in.getType()).codec().decoder().decode(in.getPayload()),
                    in.getValidateOnly(),
                    in.hasStoreId()
                            ? StoreCheck.passed(Uuids.fromBytes(in.getStoreId()))
                            : StoreCheck.failed(in.getStoreProblem())));
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            return new Decoded.Malformed(String.valueOf(e.getMessage()));
        }
    }
}
