// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.varve.proto.metadata.v1.CommandType;
import java.util.function.Function;

/** The stored form of one kind of command: its type in the envelope, and the conversions between its record and its payload. <i>Immutable.</i> */
public record BodyCodec<C extends CommandBody>(
        CommandType type, Class<C> bodyClass, Function<C, MessageLite> encoder, Decoder<C> decoder) {

    /** Reads a payload. An {@link IllegalArgumentException} marks the command as malformed, like a payload that cannot be parsed. */
    public interface Decoder<C> {
        C decode(ByteString payload) throws InvalidProtocolBufferException;
    }

    /** Returns the payload of a command, which must be of this codec's class. */
    public ByteString encode(CommandBody body) {
        return encoder.apply(bodyClass.cast(body)).toByteString();
    }
}
