// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import io.varve.broker.security.ClientText;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaReference;
import io.varve.proto.v1.SchemaVersion;

/** One version of a subject. <i>Immutable.</i> */
public record Version(String subject, int number, int id, Schema schema, boolean isDeleted) {
    /** The objects around a version's text: this record, its message, its strings, the nodes of the indexes, and its memoized hashes. */
    private static final int OVERHEAD_BYTES = 420;

    private static final int REFERENCE_BYTES = 160;

    Version deleted() {
        return new Version(subject, number, id, schema, true);
    }

    /** Returns the version without its schema. */
    SchemaVersion.Builder describe() {
        return SchemaVersion.newBuilder()
                .setSubject(subject)
                .setVersion(number)
                .setId(id)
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
