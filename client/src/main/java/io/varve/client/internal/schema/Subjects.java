// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.schema;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.SchemaRegistry;
import io.varve.client.errors.SchemaRegistryUnavailableException;
import io.varve.client.internal.ClientContext;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Resolves subjects and schemas in the registry for the serdes. */
public record Subjects(SchemaRegistry registry, UnaryOperator<String> subjectOfTopic, boolean autoRegister) {
    private static final long FAILURE_PAUSE_NANOS = 250_000_000;

    int id(String topic, SchemaRegistry.Definition schema) {
        return version(subjectOfTopic.apply(topic), schema).id();
    }

    SchemaRegistry.Version version(String subject, SchemaRegistry.Definition schema) {
        return autoRegister ? registry.register(subject, schema) : registry.lookup(subject, schema);
    }

    SchemaRegistry.Definition writerSchema(String topic, int id) {
        return fetch(id, () -> registry.schema(id, subjectOfTopic.apply(topic)));
    }

    int writerId(String topic, UUID guid) {
        return fetch(guid, () -> registry.id(guid, subjectOfTopic.apply(topic)));
    }

    /** Only an unknown id is blamed on the record (R4, R16); otherwise an outage or a missing ACL would make every record a dead letter. */
    private static <T> T fetch(Object id, Supplier<T> call) {
        try {
            return call.get();
        } catch (RuntimeException e) {
            ErrorDetails failure = ClientContext.asVarveException(e).details();
            if (failure.reason().equals("SCHEMA_NOT_FOUND")
                    && !failure.metadata().containsKey("may_be_hidden_from")) {
                throw WireFormat.invalid(
                        "schema " + id + " does not exist, or this client may read none of its subjects", e);
            }
            // A poll loop or a queue's worker tries again at once, and some refusals take no time.
            LockSupport.parkNanos(FAILURE_PAUSE_NANOS);
            throw new SchemaRegistryUnavailableException(new ErrorDetails(
                    ErrorCode.UNAVAILABLE,
                    "SCHEMA_REGISTRY_UNAVAILABLE",
                    "schema " + id + " could not be fetched: " + e.getMessage(),
                    failure.hint(),
                    true,
                    Outcome.NOT_APPLIED,
                    failure.metadata(),
                    e));
        }
    }
}
