// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import io.varve.client.ErrorCode;
import io.varve.client.SchemaRegistry;
import io.varve.client.VarveException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;

/**
 * A registry in memory, for {@link io.varve.client.SchemaSerdes}. It compares schemas as text, and checks neither their syntax nor their
 * compatibility; use {@link VarveCluster} for that, and for Avro schemas with references. <i>Thread-safe.</i>
 */
public final class MockSchemaRegistry implements SchemaRegistry {
    private final List<Definition> schemas = new ArrayList<>();
    private final Map<String, List<Definition>> subjects = new HashMap<>();
    private final Queue<VarveException> failures = new ArrayDeque<>();

    @Override
    public synchronized Version register(String subject, Definition schema) {
        throwInjectedFailure();
        return new Version(
                number(subjects.computeIfAbsent(subject, name -> new ArrayList<>()), schema), number(schemas, schema));
    }

    @Override
    public synchronized Version lookup(String subject, Definition schema) {
        throwInjectedFailure();
        int index = versions(subject).indexOf(schema);
        if (index < 0) {
            throw notFound(
                    subjects.containsKey(subject) ? "SCHEMA_NOT_FOUND" : "SUBJECT_NOT_FOUND",
                    "subject " + subject + " has no version with this schema");
        }
        return new Version(index + 1, number(schemas, schema));
    }

    @Override
    public synchronized Definition schema(int id) {
        throwInjectedFailure();
        if (id < 1 || id > schemas.size()) {
            throw notFound("SCHEMA_NOT_FOUND", "there is no schema " + id);
        }
        return schemas.get(id - 1);
    }

    /** Always fails, because the schemas of this registry have no GUIDs. */
    @Override
    public int id(UUID guid, String subject) {
        throw notFound("SCHEMA_NOT_FOUND", "there is no schema " + guid);
    }

    /** Returns the schemas of a subject, oldest first; empty if it does not exist. */
    public synchronized List<Definition> versions(String subject) {
        return List.copyOf(subjects.getOrDefault(subject, List.of()));
    }

    /** Makes the next call fail. A serde calls the registry only for a schema that it has not cached. */
    public synchronized void failNext(VarveException error) {
        failures.add(error);
    }

    private void throwInjectedFailure() {
        if (!failures.isEmpty()) {
            throw failures.remove();
        }
    }

    /** Returns the schema's position from 1, after adding it if it is new. */
    private static int number(List<Definition> known, Definition schema) {
        if (!known.contains(schema)) {
            known.add(schema);
        }
        return known.indexOf(schema) + 1;
    }

    private static VarveException notFound(String reason, String message) {
        return new VarveException(MockErrors.refusal(ErrorCode.NOT_FOUND, reason, message));
    }
}
