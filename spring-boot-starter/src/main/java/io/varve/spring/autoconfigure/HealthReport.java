// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.ClusterDescription;
import io.varve.client.VarveClient;
import io.varve.spring.VarveListeners;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;

/** What a health indicator says, whatever the version of Spring Boot. */
record HealthReport(String status, Map<String, Object> details) {
    static HealthReport ofCluster(VarveClient client) {
        try {
            ClusterDescription cluster = client.admin().describeCluster().join();
            return new HealthReport(
                    "UP",
                    new TreeMap<>(Map.of(
                            "clusterId",
                            cluster.clusterId(),
                            "nodes",
                            cluster.nodes().size())));
        } catch (CompletionException e) {
            return new HealthReport(
                    "DOWN",
                    Map.of("error", Objects.requireNonNullElse(e.getCause(), e).toString()));
        }
    }

    /** A paused or blocked listener is up, because a restart would not help it. */
    static HealthReport ofListeners(VarveListeners listeners) {
        Map<String, Object> details = new TreeMap<>();
        boolean hasFailed = false;
        for (String id : listeners.ids()) {
            String state = listeners
                    .subscription(id)
                    .filter(one -> !one.ended().isDone())
                    .map(one -> one.isPaused()
                            ? "paused"
                            : one.blockedBy().map("blocked: "::concat).orElse("running"))
                    .orElse("stopped");
            Optional<Throwable> failure = listeners.failure(id);
            hasFailed |= failure.isPresent();
            details.put(id, failure.map(cause -> "failed: " + cause).orElse(state));
        }
        return new HealthReport(hasFailed ? "DOWN" : "UP", details);
    }
}
