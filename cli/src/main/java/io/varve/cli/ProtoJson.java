// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.util.JsonFormat;

/** Formats responses in the proto3 JSON mapping, in which 64-bit integers are strings and bytes are base64. Stateless. */
public final class ProtoJson {
    private ProtoJson() {}

    /** Includes fields that are zero or empty, so that scripts need no defaults. */
    public static String of(MessageOrBuilder answer) {
        try {
            return Table.printableDocument(
                    JsonFormat.printer().alwaysPrintFieldsWithNoPresence().print(answer));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("only an Any of unknown type cannot be printed", e);
        }
    }
}
