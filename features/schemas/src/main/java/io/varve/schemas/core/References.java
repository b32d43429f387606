// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import com.google.common.collect.Iterables;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaReference;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.ParsedSchema;
import io.varve.schemas.format.SchemaLimits;
import io.varve.schemas.format.SchemaSource;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Collects the transitive references of a schema within the limits (R9). */
final class References {
    private final Versions versions;
    private final Map<String, String> texts = new LinkedHashMap<>();
    private final Set<String> visited = new HashSet<>();
    private long chars;

    private References(Versions versions) {
        this.versions = versions;
    }

    /** @throws FormatException if a reference is missing, or a limit is exceeded */
    static SchemaSource resolve(Versions versions, Schema schema, boolean isNew) {
        int sizeBytes = schema.getSerializedSize();
        if (sizeBytes > SchemaLimits.SCHEMA_BYTES) {
            throw new FormatException("it has " + sizeBytes + " bytes, and the limit is " + SchemaLimits.SCHEMA_BYTES
                    + "; move some of its types to references");
        }
        References all = new References(versions);
        all.visit(schema);
        return new SchemaSource(schema.getText(), all.texts, isNew);
    }

    /** Parses a stored version. */
    static ParsedSchema parse(Versions versions, Version stored, SchemaParser parser) {
        try {
            return parser.parse(stored.schema().getType(), resolve(versions, stored.schema(), false));
        } catch (FormatException e) {
            throw new FormatException(stored.label() + " cannot be parsed: " + e.getMessage());
        }
    }

    private void visit(Schema schema) {
        for (SchemaReference reference : schema.getReferencesList()) {
            Version target = find(versions, reference, true);
            if (visited.add(reference.getName())) {
                chars += target.schema().getText().length();
                if (visited.size() > SchemaLimits.REFERENCES || chars > SchemaLimits.REFERENCES_BYTES) {
                    throw new FormatException(
                            "it has at least %d transitive references with %d bytes, and the limits are %d and %d"
                                    .formatted(
                                            visited.size(),
                                            chars,
                                            SchemaLimits.REFERENCES,
                                            SchemaLimits.REFERENCES_BYTES));
                }
                visit(target.schema());
                texts.put(reference.getName(), target.schema().getText());
            }
        }
    }

    static Version find(Versions versions, SchemaReference reference, boolean includeDeleted) {
        Version found = reference.getVersion() == 0
                ? Iterables.getLast(versions.of(reference.getSubject(), false), null)
                : versions.find(reference.getSubject(), reference.getVersion());
        if (found == null || (found.isDeleted() && !includeDeleted)) {
            throw new FormatException(
                    "its reference %s names %s of subject %s, which does not exist; register that first"
                            .formatted(
                                    Version.quoted(reference.getName()),
                                    reference.getVersion() == 0
                                            ? "the latest version"
                                            : "version " + reference.getVersion(),
                                    Version.quoted(reference.getSubject())));
        }
        return found;
    }
}
