// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature;

import io.grpc.ServiceDescriptor;
import io.varve.broker.Broker;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.diagnostics.TopicPurpose;
import java.util.List;

/**
 * A part of the node, such as a coordinator. It gets a {@link FeatureContext}, where it also registers its services,
 * health checks and metrics. It starts before the first partition leads, and stops after the last has closed. No method other than start,
 * beforeListenersStop and stop may block.
 */
public interface Feature extends NodeStep {
    /** A feature that keeps its state in an internal topic. */
    interface WithTopic extends Feature {
        /** Returns the internal topic of the started feature. The node reports leaderships, metadata changes and isolation to its coordinator. */
        InternalTopic topic();

        /** Says what depends on that topic, for the health notice that it has too few replicas. */
        TopicPurpose purpose();
    }

    /** Returns the services that the feature calls on other nodes. Each method needs a request type of its own. It is called before the start. */
    default List<ServiceDescriptor> peerServices() {
        return List.of();
    }

    @Override
    default void start() {}

    /** Starts what needs the whole broker, and adds to its diagnostics. It is called once, before the listeners accept clients. */
    default void serve(Broker broker) {}

    /** Reports a new image, after the internal topics have seen it. Any thread. */
    default void imageChanged() {}

    /** Reports that the node has lost or regained contact with the controller. Any thread. */
    default void onIsolated(boolean isolated) {}

    /** Reports that the listeners are about to end their connections. It may be called more than once. */
    default void beforeListenersStop() {}
}
