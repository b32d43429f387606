// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.protobuf;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.varve.schemas.format.FormatException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The prefix that selects a record's message type: a count, and the type's position at each level of nesting, as zigzag varints. */
final class MessageIndexes {
    private MessageIndexes() {}

    static Descriptor read(CodedInputStream in, FileDescriptor file) {
        try {
            int count = in.readSInt32();
            if (count < 0) {
                throw missing();
            }
            Descriptor type = select(file.getMessageTypes(), count == 0 ? 0 : in.readSInt32());
            for (int i = 1; i < count; i++) {
                type = select(type.getNestedTypes(), in.readSInt32());
            }
            return type;
        } catch (IOException e) {
            throw missing();
        }
    }

    private static Descriptor select(List<Descriptor> types, int index) {
        if (index < 0 || index >= types.size()) {
            throw missing();
        }
        if (!types.get(index).getOptions().getMapEntry()) {
            return types.get(index);
        }
        // No record is a map entry, so this writer has not counted them, as protoc does.
        return select(
                types.stream().filter(type -> !type.getOptions().getMapEntry()).toList(), index);
    }

    private static FormatException missing() {
        return new FormatException(
                "the schema id is not followed by the indexes of a message in the schema; some clients, such as KafkaJS's, write no message indexes");
    }

    static void write(Descriptor type, CodedOutputStream out) throws IOException {
        List<Integer> indexes = new ArrayList<>();
        for (Descriptor level = type; level != null; level = level.getContainingType()) {
            indexes.add(0, level.getIndex());
        }
        // A single zero stands for the first message.
        if (!indexes.equals(List.of(0))) {
            out.writeSInt32NoTag(indexes.size());
        }
        for (int index : indexes) {
            out.writeSInt32NoTag(index);
        }
    }
}
