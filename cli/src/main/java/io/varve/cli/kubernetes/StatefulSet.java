// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;

/**
 * The StatefulSet of the nodes, as the API server reported it. <i>Immutable.</i>
 *
 * @param generation grows with every change of the specification
 * @param isObserved whether Kubernetes' controller has seen this generation; until then the revision is the previous one
 * @param revision the hash of the template from which pods are created now
 * @param minReady how long a pod must be ready before another one is stopped
 */
record StatefulSet(long generation, boolean isObserved, int replicas, String revision, Duration minReady) {

    static StatefulSet of(JsonNode set) {
        long generation = set.at("/metadata/generation").asLong();
        return new StatefulSet(
                generation,
                set.at("/status/observedGeneration").asLong() >= generation,
                set.at("/spec/replicas").asInt(),
                set.at("/status/updateRevision").asText(),
                Duration.ofSeconds(set.at("/spec/minReadySeconds").asLong()));
    }
}
