// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.data.PartitionQueries;
import io.varve.broker.data.RecordDeletions;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.group.GroupSettings;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The admin operations, by subject. Each takes the {@link Caller} and authorizes it. <i>Thread-safe.</i>
 *
 * <p>A method that takes a {@code varve.v1} request belongs on a call thread, and refuses the whole request if one name in it is denied.
 * The other methods may be called on an event loop. A method throws a {@link BrokerException} if it refuses before it starts; after that,
 * its future fails with one. Futures complete on any thread.
 */
public record AdminOperations(
        TopicAdmin topics,
        AutoTopicCreator autoCreator,
        ConfigAdmin configs,
        ConsumerConfigAdmin consumerConfigs,
        PlacementAdmin placement,
        ClusterAdmin cluster,
        RecoveryAdmin recovery,
        SecurityAdmin security,
        MetadataQueries metadata) {

    public GroupConfigAdmin groupConfigs() {
        return configs.groups();
    }

    /**
     * @param createOffsetsTopic creates the topic of the group coordinator if it is missing
     * @param requireNoConsumerGroup fails if a consumer group has the name
     */
    public static AdminOperations create(
            AdminContext context,
            AccessControl access,
            PartitionQueries partitions,
            RecordDeletions deletions,
            GroupSettings groups,
            Supplier<CompletableFuture<Void>> createOffsetsTopic,
            Function<String, CompletableFuture<Void>> requireNoConsumerGroup) {
        TopicAdmin topics = new TopicAdmin(context, partitions, deletions);
        return new AdminOperations(
                topics,
                new AutoTopicCreator(context, topics, createOffsetsTopic),
                new ConfigAdmin(context, new GroupConfigAdmin(context, requireNoConsumerGroup), access.audit()),
                new ConsumerConfigAdmin(context, groups),
                new PlacementAdmin(context),
                new ClusterAdmin(context, partitions),
                new RecoveryAdmin(context),
                new SecurityAdmin(context, access),
                new MetadataQueries(context));
    }
}
