// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.UUID;

/**
 * The schema registry of a cluster, from {@link VarveClient#schemaRegistry}. Most applications only pass it to {@link SchemaSerdes}. A method
 * blocks for at most the request timeout of each call that it makes, and reports a failure as a {@link VarveException}. <i>Thread-safe.</i>
 */
public interface SchemaRegistry {
    /**
     * Adds a version to a subject, or returns the version that already has this schema.
     *
     * @throws VarveException with the reason {@code INVALID_SCHEMA} or {@code INCOMPATIBLE_SCHEMA} if the schema is refused
     */
    Version register(String subject, Definition schema);

    /**
     * Returns the version of a subject that has this schema, or else one that is equal after normalization.
     *
     * @throws VarveException with the reason {@code SUBJECT_NOT_FOUND} or {@code SCHEMA_NOT_FOUND} if there is none
     */
    Version lookup(String subject, Definition schema);

    /**
     * Returns the schema with an id. The text of an Avro schema includes the types that it refers to.
     *
     * @throws VarveException with the reason {@code SCHEMA_NOT_FOUND} if there is none, or if the client may read none of its subjects
     */
    Definition schema(int id);

    /**
     * As {@link #schema(int)}, for an id that is expected in this subject.
     *
     * @throws VarveException with the reason {@code SUBJECT_AUTHORIZATION_FAILED} if the id is not found and the client may not read the subject
     */
    default Definition schema(int id, String subject) {
        return schema(id);
    }

    /**
     * Returns the id of the schema that has a GUID, which a record may carry in a header. It fails as {@link #schema(int, String)} does.
     */
    int id(UUID guid, String subject);

    /** The language of a schema. */
    enum Type {
        AVRO,
        PROTOBUF,
        JSON,
        /** A language that this version of the client does not know. */
        UNKNOWN
    }

    /**
     * A schema.
     *
     * @param text for Protobuf, either a {@code .proto} file or a {@code FileDescriptorProto} in Base64
     */
    record Definition(Type type, String text, List<Reference> references) {
        public Definition {
            references = List.copyOf(references);
        }

        /** Returns a schema without references. */
        public static Definition of(Type type, String text) {
            return new Definition(type, text, List.of());
        }
    }

    /**
     * A version that a schema imports.
     *
     * @param name the full name of an Avro type, the path of a Protobuf import, or the URI in a {@code $ref}
     */
    record Reference(String name, String subject, int version) {}

    /**
     * A version of a subject.
     *
     * @param version its number within the subject, from 1
     * @param id the id of its schema, which records carry
     */
    record Version(int version, int id) {}
}
