// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.protobuf;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.SchemaLimits;
import java.io.IOException;

/** Bounds the heap of a schema with all its imports (R11). The size of the text does not: ten bytes can declare a field that takes 400. */
final class TokenBudget {
    private static final int TOKENS = 200_000;
    private static final int NAME_CHARACTERS = 512;
    private static final int CHARACTERS_PER_TOKEN = 64;

    /** The most heap that was measured for a token, in a message of maps. */
    private static final int BYTES_PER_TOKEN = 120;

    private int used;

    int heapBytes() {
        return used * BYTES_PER_TOKEN;
    }

    void spend(int tokens) {
        used += tokens;
        if (used > TOKENS) {
            throw new FormatException("the schema and its imports have more than " + TOKENS + " tokens (about "
                    + TOKENS / 5 + " fields); remove unused types");
        }
    }

    /** Counts the fields of an encoded descriptor before it is parsed, since two bytes can become several objects. */
    void spendOn(CodedInputStream in, Descriptor type, int depth) throws IOException {
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            int wireType = WireFormat.getTagWireType(tag);
            boolean known = field != null && field.getLiteType().getWireType() == wireType;
            spend(known ? 1 : 3);
            // The library refuses deeper messages.
            if (known && field.getType() == FieldDescriptor.Type.MESSAGE && depth < 2 * SchemaLimits.DEPTH) {
                int outer = in.pushLimit(in.readRawVarint32());
                spendOn(in, field.getMessageType(), depth + 1);
                in.popLimit(outer);
            } else if (wireType != WireFormat.WIRETYPE_START_GROUP && wireType != WireFormat.WIRETYPE_END_GROUP) {
                in.skipField(tag);
            }
        }
    }

    /** Counts a qualified name, which repeats the names of everything around it. */
    void spendOn(String name) {
        if (name.length() > NAME_CHARACTERS) {
            throw new FormatException("the name " + Tokens.excerpt(name) + " has " + name.length()
                    + " characters, but the limit is " + NAME_CHARACTERS);
        }
        spend(name.length() / CHARACTERS_PER_TOKEN);
    }
}
