// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;

/**
 * What the key of a record in the registry's topic means, however it is spelled (R7).
 *
 * @param subject empty for the whole registry
 * @param version 0 unless the type is SCHEMA
 */
public record RecordKey(Type type, String subject, int version) {
    /** The key under which the highest id is kept (R8). */
    static final RecordKey MAX_ID = new RecordKey(Type.NOOP, "", 0);

    /** Confluent's key types (R6). */
    public enum Type {
        SCHEMA,
        CONFIG,
        MODE,
        DELETE_SUBJECT,
        CLEAR_SUBJECT,
        NOOP
    }

    static RecordKey of(Version version) {
        return new RecordKey(Type.SCHEMA, version.subject(), version.number());
    }

    /** Returns the key as Confluent spells it, because compaction compares bytes (R6). */
    ByteString bytes() {
        ObjectNode key = JsonNodeFactory.instance.objectNode().put("keytype", type.name());
        if (type != Type.NOOP) {
            key.put("subject", subject.isEmpty() ? null : subject);
        }
        if (type == Type.SCHEMA) {
            key.put("version", version);
        }
        return ByteString.copyFromUtf8(
                key.put("magic", type == Type.SCHEMA ? 1 : 0).toString());
    }
}
