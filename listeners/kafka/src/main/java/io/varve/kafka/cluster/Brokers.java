// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.Endpoint;
import io.varve.metadata.image.MetadataImage;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The nodes that a client can reach, with their endpoints: those that are alive and have the client's listener. <i>Immutable.</i> */
record Brokers(Map<Integer, Endpoint> byId) {
    static Brokers of(MetadataImage image, String listener) {
        Map<Integer, Endpoint> byId = new TreeMap<>();
        for (BrokerImage broker : image.brokers().values()) {
            if (!broker.fenced()) {
                broker.endpoint(listener).ifPresent(endpoint -> byId.put(broker.id(), endpoint));
            }
        }
        return new Brokers(byId);
    }

    boolean has(int node) {
        return byId.containsKey(node);
    }

    Optional<Endpoint> endpoint(int node) {
        return Optional.ofNullable(byId.get(node));
    }
}
