// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Ints;
import io.varve.broker.security.ClientText;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaReference;
import io.varve.proto.v1.SchemaType;
import io.varve.proto.v1.SchemaVersion;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;

/** One version of a subject. <i>Immutable.</i> */
public record Version(String subject, int number, int id, Schema schema, boolean isDeleted, UUID guid) {
    /** The objects around a version's text: this record, its message, its strings, the nodes of the indexes, and its memoized hashes. */
    private static final int OVERHEAD_BYTES = 500;

    private static final int REFERENCE_BYTES = 160;

    /** The beginnings of a JSON Schema with which a stored Avro schema can have the same text. */
    private static final Pattern LIKE_AVRO = Pattern.compile("\\{\"type\":\"(string|boolean|null|array)\"");

    Version(String subject, int number, int id, Schema schema, boolean isDeleted) {
        this(subject, number, id, schema, isDeleted, guidOf(schema));
    }

    /** Depends only on the content, so that a schema has the same GUID in every registry. Stored records carry it, so it must never change. */
    @SuppressWarnings("deprecation") // MD5 has the length of a GUID, and protects nothing here.
    static UUID guidOf(Schema schema) {
        Hasher hasher = Hashing.md5().newHasher().putString(schema.getText(), StandardCharsets.UTF_8);
        for (SchemaReference reference : schema.getReferencesList()) {
            hasher.putString(reference.getName() + reference.getSubject(), StandardCharsets.UTF_8)
                    .putBytes(Ints.toByteArray(reference.getVersion()));
        }
        for (String json : List.of(schema.getMetadataJson(), schema.getRuleSetJson())) {
            hasher.putString(json.isEmpty() ? "" : "\1" + json, StandardCharsets.UTF_8);
        }
        // Without this byte, the two would share a GUID.
        if (schema.getType() == SchemaType.SCHEMA_TYPE_JSON
                && LIKE_AVRO.matcher(schema.getText()).lookingAt()) {
            hasher.putByte((byte) 2);
        }
        ByteBuffer hash = ByteBuffer.wrap(hasher.hash().asBytes());
        return new UUID(hash.getLong(), hash.getLong());
    }

    Version deleted() {
        return new Version(subject, number, id, schema, true, guid);
    }

    /** Returns the version without its schema. */
    SchemaVersion.Builder describe() {
        return SchemaVersion.newBuilder()
                .setSubject(subject)
                .setVersion(number)
                .setId(id)
                .setGuid(guid.toString())
                .setDeleted(isDeleted);
    }

    boolean refersTo(Version other) {
        return schema.getReferencesList().stream()
                .anyMatch(reference -> reference.getVersion() == other.number
                        && reference.getSubject().equals(other.subject));
    }

    /** Names the version in a message. */
    String label() {
        return "version " + number + " of subject " + quoted(subject);
    }

    static String quoted(String name) {
        return "'" + ClientText.escaped(name, 300) + "'";
    }

    long heapBytes() {
        long bytes = OVERHEAD_BYTES
                + heapBytes(subject)
                + heapBytes(schema.getText())
                + heapBytes(schema.getMetadataJson())
                + heapBytes(schema.getRuleSetJson());
        for (SchemaReference reference : schema.getReferencesList()) {
            bytes += REFERENCE_BYTES + heapBytes(reference.getName()) + heapBytes(reference.getSubject());
        }
        return bytes;
    }

    /** One character outside Latin-1 doubles the size of a Java string. */
    static long heapBytes(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > 0xff) {
                return 2L * text.length();
            }
        }
        return text.length();
    }
}
