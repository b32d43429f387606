// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Administrative operations for MQTT. Obtain an instance from {@link Admin#mqtt}. {@link Admin} describes failures,
 * retries and threads. Queries need DESCRIBE on the cluster, and changes need ALTER. <i>Thread-safe.</i>
 */
public interface AdminMqtt {
    /**
     * Maps MQTT topics to an existing topic, whose records are delivered from its current end. The caller also needs WRITE
     * on the topic if devices may publish to it, and READ if they receive its records.
     *
     * @param filter an MQTT topic filter, in which one level may be <code>{key}</code>, which becomes the record's key
     */
    CompletableFuture<Void> addRoute(String filter, String topic, MqttRoute.Direction direction);

    /** As {@link #addRoute}, but accepts a compacted topic or one with {@code durability=written}, which weakens QoS 1 and 2. */
    CompletableFuture<Void> forceRoute(String filter, String topic, MqttRoute.Direction direction);

    /** Lists the routes in the order in which they are tried. */
    CompletableFuture<List<MqttRoute>> listRoutes();

    /** Removes the route with exactly this filter. Its topic remains, but sessions lose its undelivered messages. */
    CompletableFuture<Void> removeRoute(String filter);

    /**
     * Lists sessions and shared subscriptions, ordered by client id. {@link Listed#errors} names the unavailable shards.
     *
     * @param prefix the text with which the client ids begin; empty for all
     */
    CompletableFuture<Listed<MqttSession>> listSessions(String prefix);

    /** Describes a session, or a shared subscription {@code $share/GROUP/FILTER}. The future fails if it does not exist. */
    CompletableFuture<MqttSessionDescription> describeSession(String clientId);

    /**
     * Deletes 1 to 1,000 sessions with their undelivered messages, disconnects their clients and publishes their wills.
     * Returns one result for each distinct client id, which reports its own failure.
     */
    CompletableFuture<List<ItemResult<String>>> deleteSessions(Collection<String> clientIds);

    /**
     * Lists retained messages, ordered by name. {@link Listed#errors} names the unavailable shards.
     *
     * @param filter an MQTT topic filter; empty for all names, including those that begin with {@code $}
     */
    CompletableFuture<Listed<MqttRetainedMessage>> listRetained(String filter);

    /**
     * Deletes the retained messages of 1 to 1,000 MQTT topic names, which have no wildcards. Returns one result for each
     * distinct name, which reports its own failure.
     */
    CompletableFuture<List<ItemResult<String>>> deleteRetained(Collection<String> topics);

    /** Describes every shard, in ascending order. There are none until the first device has connected. */
    CompletableFuture<List<MqttShard>> describeShards();
}
