// SPDX-License-Identifier: Apache-2.0
package io.varve.broker;

import io.varve.broker.admin.AdminContext;
import io.varve.broker.admin.AdminOperations;
import io.varve.broker.admin.MetadataWatchers;
import io.varve.broker.admin.NodeProfile;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.RecordDeletions;
import io.varve.broker.diagnostics.Diagnostics;
import io.varve.broker.group.GroupOperations;
import io.varve.broker.group.LocalGroups;
import io.varve.broker.mqtt.admin.MqttAdmin;
import io.varve.broker.pubsub.PubSub;
import io.varve.broker.queue.NodeQueues;
import io.varve.broker.queue.QueueOperations;
import io.varve.broker.queue.admin.QueueAdmin;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.Caller;
import io.varve.broker.state.ClusterState;
import io.varve.broker.transaction.TransactionOperations;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.progress.ProgressView;
import io.varve.metadata.runtime.TaskWatch;
import java.util.function.Supplier;

/**
 * Everything that a listener uses of its node. A listener decodes a request, calls one of these with the {@link Caller}, maps the error
 * and encodes the response. <i>Thread-safe.</i>
 *
 * @param image returns the newest metadata of this node; a listener may read what an operation has authorized
 */
public record Broker(
        NodeProfile node,
        Supplier<MetadataImage> image,
        Authentication authentication,
        DataPlane data,
        PubSub pubSub,
        AdminOperations admin,
        MetadataWatchers watchers,
        GroupOperations groups,
        TransactionOperations transactions,
        QueueOperations queues,
        MqttAdmin mqtt,
        ClusterState state,
        Diagnostics diagnostics) {

    /** Assembles the control side around the data plane. Closing {@link #watchers} stops the one thread that this starts. */
    public static Broker create(
            AdminContext context,
            Authentication authentication,
            AccessControl access,
            DataPlane data,
            PartitionLookup partitions,
            LocalGroups localGroups,
            InternalTopicCreator offsetsTopic,
            TransactionOperations transactions,
            NodeQueues queues,
            MqttAdmin mqtt,
            ClusterState state,
            TaskWatch tasks) {
        var groups = new GroupOperations(
                localGroups, offsetsTopic, data.router(), partitions, data.queries(), context.calls());
        var admin = AdminOperations.create(
                context,
                access,
                data.queries(),
                new RecordDeletions(data),
                localGroups.settings(),
                offsetsTopic::ready,
                groups::requireNoConsumerGroup);
        var queueAdmin = new QueueAdmin(context, queues.states(), queues.cores(), admin, groups, data);
        var watchers =
                new MetadataWatchers(context.image(), () -> data.progress().isCutOff(), admin.metadata(), tasks);
        return new Broker(
                context.node(),
                context.image(),
                authentication,
                data,
                new PubSub(data, groups, admin.autoCreator()),
                admin,
                watchers,
                groups,
                transactions,
                new QueueOperations(queues, queueAdmin),
                mqtt,
                state,
                new Diagnostics(context, groups, transactions, queueAdmin, mqtt, access, data.queries()));
    }

    /** The node calls this when its contact with the cluster changes (P69). It never blocks. */
    public void progressChanged(ProgressView view) {
        data.router().progressChanged(view);
        watchers.sendClientsAway();
    }

    /** The node calls this for every new image, on any thread. It never blocks. */
    public void imageChanged() {
        data.router().imageChanged();
        watchers.imageChanged();
        diagnostics.imageChanged();
        queues.imageChanged();
    }
}
