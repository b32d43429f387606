// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import io.varve.broker.admin.AdminOperations;
import io.varve.broker.error.BrokerException;
import io.varve.broker.group.GroupOperations;
import io.varve.broker.queue.QueueOperations;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.metadata.Controller;
import io.varve.metadata.access.Quota;
import io.varve.metadata.command.CommandBody.AlterGroupConfigs;
import io.varve.metadata.command.CommandBody.SetQuota;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.metadata.image.MetadataRecord.GroupConfigRecord;
import io.varve.metadata.image.MetadataRecord.QuotaRecord;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Cluster configs, quotas, partition caps and the configs of groups and queues. Without a key its page is not authenticated, so it imports nothing else (C3). <i>Thread-safe.</i> */
public final class ConfigState extends MetadataKind {
    public static final String NAME = "configs";

    /** Besides the defaults of topics. The other cluster configs are temporary, or decide what leaves the cluster. */
    private static final Set<String> COPIED = Set.of(
            ClusterConfigCatalog.NUM_PARTITIONS,
            ClusterConfigCatalog.REPLICATION_FACTOR,
            ClusterConfigCatalog.DELETE_TOPIC_ENABLE,
            ClusterConfigCatalog.COMPACTION_RATE,
            ClusterConfigCatalog.SCRUB_RATE,
            ClusterConfigCatalog.HEALING_REPLACE_AFTER_MS,
            ClusterConfigCatalog.HEALING_REBALANCE,
            ClusterConfigCatalog.HEALING_RATE);

    private final AdminOperations admin;
    private final GroupOperations groups;
    private final QueueOperations queues;

    public ConfigState(
            Supplier<MetadataImage> image,
            AdminOperations admin,
            GroupOperations groups,
            QueueOperations queues,
            Controller controller,
            AuditLog audit,
            Executor calls) {
        super(image, controller, audit, calls);
        this.admin = admin;
        this.groups = groups;
        this.queues = queues;
    }

    /** Returns whether copies include the cluster's value of this config. */
    public static boolean isCopied(String name) {
        return COPIED.contains(name)
                || name.startsWith(ClusterConfigCatalog.QUEUE_DEFAULT)
                || (name.startsWith(ClusterConfigCatalog.TOPIC_DEFAULT)
                        && !name.startsWith(ClusterConfigCatalog.TOPIC_DEFAULT + "remote."));
    }

    @Override
    public String name() {
        return NAME;
    }

    /** A forged default could expire the records of new topics, and a forged quota could stop clients. */
    @Override
    public boolean needsAuthentication() {
        return true;
    }

    /** A cap can be lower than the number of partitions under it, and would then refuse the copied topics. */
    @Override
    public Stage stage() {
        return Stage.AFTER_RECORDS;
    }

    @Override
    Stream<MetadataRecord> records(MetadataImage now) {
        return Stream.<Stream<? extends MetadataRecord>>of(
                        Stream.of(EntityType.values()).flatMap(type -> eachConfig(now, type)),
                        now.security().quotas().entrySet().stream()
                                .map(quota -> new QuotaRecord(quota.getKey(), quota.getValue())),
                        now.groupConfigs().entrySet().stream()
                                .map(queue -> new GroupConfigRecord(queue.getKey(), canonical(queue.getValue()))))
                .flatMap(records -> records);
    }

    /** Checkpoints also store default values, which must not count as a difference. One config remains, because a queue exists through its configs. */
    private static GroupConfig canonical(GroupConfig config) {
        var values = new TreeMap<>(config.values());
        values.entrySet().removeIf(value -> value.getValue().equals(GroupConfig.DEFAULT.value(value.getKey())));
        values.put(GroupConfigCatalog.AUTO_OFFSET_RESET, config.value(GroupConfigCatalog.AUTO_OFFSET_RESET));
        return new GroupConfig(values);
    }

    @Override
    @Nullable
    String keyOf(MetadataRecord record) {
        if (record instanceof EntityConfigRecord entity && entity.configs().size() == 1) {
            String config = entity.configs().firstKey();
            return switch (entity.type()) {
                case CLUSTER -> entity.name().isEmpty() && isCopied(config) ? "cluster config " + word(config) : null;
                case CLIENT_QUOTA -> "quota " + word(entity.name()) + " " + word(config);
                case TOPIC_PREFIX -> "prefix " + word(entity.name()) + " " + word(config);
                case GROUP -> "group " + word(entity.name()) + " " + word(config);
                case ROLE -> null;
            };
        } else if (record instanceof QuotaRecord quota) {
            return "quota " + word(quota.principal());
        }
        return record instanceof GroupConfigRecord queue ? "queue " + word(queue.group()) : null;
    }

    @Override
    CompletableFuture<Void> apply(Change change) {
        List<Step> steps = new ArrayList<>();
        for (MetadataRecord record : change.records()) {
            if (record instanceof GroupConfigRecord queue && isKept(change, queue.group())) {
                omit(change, record, Omission.KEPT_QUEUE);
            } else {
                steps.add(new Step(List.of(record), () -> write(change, record)));
            }
        }
        return submit(change, steps);
    }

    /** X17, O18 */
    private static boolean isKept(Change change, String queue) {
        boolean isRestore = !change.removes() && change.link().isEmpty();
        boolean isPromoted = change.image().links().values().stream()
                .anyMatch(link -> link.followsCluster() && link.promotedGroups().contains(queue));
        return isPromoted || (isRestore && change.image().hasGroupConfig(queue));
    }

    private CompletableFuture<?> write(Change change, MetadataRecord record) {
        if (record instanceof GroupConfigRecord queue) {
            return writeQueue(change, queue.group(), queue.config());
        } else if (record instanceof QuotaRecord stored) {
            Quota quota = change.removes() ? Quota.NONE : stored.quota();
            return controller.change(new SetQuota(
                    stored.principal(), OptionalLong.of(quota.produce()), OptionalLong.of(quota.consume())));
        }
        var entity = (EntityConfigRecord) record;
        if (entity.type() != EntityType.CLUSTER || change.removes()) {
            return alter(change, List.of(entity)).command().get();
        }
        // This refuses a default that does not fit this cluster, such as more replicas than it has nodes.
        return admin.configs()
                .clusterConfigChanges(Caller.cluster())
                .submit(AlterClusterConfigsRequest.newBuilder()
                        .putAllSet(entity.configs())
                        .build());
    }

    private CompletableFuture<Void> writeQueue(Change change, String queue, GroupConfig config) {
        boolean exists = change.image().hasGroupConfig(queue);
        var command = new AlterGroupConfigs(queue, AlterGroupConfigs.Mode.REPLACE, changes(change, config.values()));
        if (change.removes()) { // X27: the link deletes an unused queue as a whole.
            return queues.admin().copies().read(queue).thenCompose(here -> {
                if (here.hasMembers()
                        || !here.offsets().isEmpty()
                        || !here.problem().isEmpty()) {
                    throw new BrokerException(ErrorReason.ERROR_REASON_POLICY_VIOLATION, "the queue has state here");
                }
                return controller.alterGroupConfigs(command);
            });
        }
        return exists
                ? controller.alterGroupConfigs(command)
                : groups.requireNoConsumerGroup(queue).thenCompose(free -> controller.alterGroupConfigs(command));
    }
}
