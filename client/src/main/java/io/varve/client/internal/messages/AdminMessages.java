// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.client.VarveClient;

/**
 * Gives access to a client's admin operations in terms of protobuf messages, for the {@code varve} command. This is not
 * public API. <i>Thread-safe.</i>
 */
public interface AdminMessages {
    static AdminMessages of(VarveClient client) {
        return (AdminMessages) client.admin();
    }

    ClusterMessages clusterMessages();

    ConfigMessages configMessages();

    GroupMessages groupMessages();

    MirrorMessages mirrorMessages();

    MqttMessages mqttMessages();

    PlacementMessages placementMessages();

    RemoteMessages remoteMessages();

    QueueMessages queueMessages();

    SchemaMessages schemaMessages();

    AccessMessages securityMessages();

    TopicMessages topicMessages();

    TransactionMessages transactionMessages();
}
