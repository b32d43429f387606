// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.protobuf;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;

/** How Protobuf's JSON mapping writes a message. */
enum JsonForm {
    OBJECT,
    /** The message is written as its only field. */
    WRAPPER,
    VALUE,
    ANY,
    TIMESTAMP,
    DURATION,
    FIELD_MASK;

    static JsonForm of(Descriptor type) {
        if (!type.getFile().getPackage().equals("google.protobuf")) {
            return OBJECT;
        }
        return switch (type.getFile().getName()) {
            case "google/protobuf/wrappers.proto" -> WRAPPER;
            case "google/protobuf/struct.proto" -> type.getName().equals("Value") ? VALUE : WRAPPER;
            case "google/protobuf/any.proto" -> ANY;
            case "google/protobuf/timestamp.proto" -> TIMESTAMP;
            case "google/protobuf/duration.proto" -> DURATION;
            case "google/protobuf/field_mask.proto" -> FIELD_MASK;
            default -> OBJECT;
        };
    }

    static boolean isNull(FieldDescriptor field) {
        return field.toProto().getTypeName().equals(".google.protobuf.NullValue");
    }
}
