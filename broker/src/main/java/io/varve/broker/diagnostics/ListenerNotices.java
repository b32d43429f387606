// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.WaitReasons;
import io.varve.broker.error.Futures;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ConfigValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntFunction;

/**
 * Finds nodes that lack MQTT, the schema registry or the HTTP API although other nodes have them. Nodes do not register these listeners in the metadata, so
 * this reads their settings, which every release reports. It compares protocols and not names, because any such listener serves any client.
 */
final class ListenerNotices {

    /** The protocols whose listeners are not advertised. {@link HealthCheck} compares the others. */
    private static final List<String> PROTOCOLS = List.of("mqtt", "mqtt-ws", "schema-registry", "http");

    private ListenerNotices() {}

    /** Returns a notice for each node and missing protocol. A node that does not answer is left out, so the future never fails. */
    static CompletableFuture<List<ClusterProblem>> of(
            MetadataImage image, IntFunction<CompletableFuture<List<ConfigValue>>> settingsOfNode) {
        Map<Integer, List<ConfigValue>> settings = new ConcurrentSkipListMap<>();
        List<CompletableFuture<Void>> queries = image.brokers().values().stream()
                .filter(broker -> !broker.fenced() && !broker.isStalled())
                .map(BrokerImage::id)
                .map(node -> settingsOfNode
                        .apply(node)
                        .thenAccept(values -> settings.put(node, values))
                        .exceptionally(failure -> null))
                .toList();
        return Futures.all(queries).thenApply(done -> compare(settings));
    }

    private static List<ClusterProblem> compare(Map<Integer, List<ConfigValue>> settings) {
        List<ClusterProblem> notices = new ArrayList<>();
        for (String protocol : PROTOCOLS) {
            Set<Integer> serving = new TreeSet<>();
            settings.forEach((node, values) -> {
                if (values.stream().anyMatch(value -> isListener(value, protocol))) {
                    serving.add(node);
                }
            });
            for (int node : settings.keySet()) {
                if (!serving.isEmpty() && !serving.contains(node)) {
                    notices.add(notice(node, protocol, serving));
                }
            }
        }
        return notices;
    }

    /** A node reports a listener as the setting {@code listeners.NAME}, with a value such as {@code mqtt, TLS, bind 0.0.0.0:8883}. */
    private static boolean isListener(ConfigValue setting, String protocol) {
        return setting.getName().startsWith("listeners.") && setting.getValue().startsWith(protocol + ",");
    }

    private static ClusterProblem notice(int node, String protocol, Set<Integer> serving) {
        return HealthReason.LISTENER_MISSING.finding(
                "broker=" + node,
                "node %d has no %s listener, unlike %s, so clients of that protocol cannot connect to it"
                        .formatted(node, protocol, WaitReasons.named(serving)),
                "add the listener to the node's settings and restart it; under Compose, keep the features in .env"
                        + " (docs/containers.md#optional-features)");
    }
}
