// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.schema;

import java.util.Optional;
import java.util.stream.Stream;

/** The health warnings of the schema registry, by their reasons. All but the first are notices. */
public enum SchemaWarning {
    SCHEMAS_NOT_LOADED("restart the node with a larger VARVE_MEMORY"),
    SCHEMAS_STALE("`varve why TOPIC:0` explains the state of the topic's partition"),
    SCHEMAS_NEARLY_FULL("delete unused subjects permanently, or restart the nodes with a larger VARVE_MEMORY"),
    SCHEMAS_READ_ONLY("stop any other registry that writes the topic, and run `varve schema adopt TOPIC`"),
    SCHEMAS_SKIPPED("`varve schema status` lists the records"),
    SCHEMAS_NOT_BACKED_UP("`varve topic alter TOPIC --set remote.storage.enable=true`");

    private final String nextStep;

    SchemaWarning(String nextStep) {
        this.nextStep = nextStep;
    }

    public static Optional<SchemaWarning> of(String reason) {
        return Stream.of(values())
                .filter(warning -> warning.name().equals(reason))
                .findFirst();
    }

    public String nextStep() {
        return nextStep;
    }

    public boolean isNotice() {
        return this != SCHEMAS_NOT_LOADED;
    }
}
