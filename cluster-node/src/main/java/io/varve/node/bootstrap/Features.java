// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.node.config.FeatureSettings;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.node.feature.batchlimit.BatchLimitFeature;
import io.varve.node.feature.clients.ClientsFeature;
import io.varve.node.feature.groups.GroupsFeature;
import io.varve.node.feature.loss.LossFeature;
import io.varve.node.feature.mirror.MirrorConfig;
import io.varve.node.feature.mirror.MirrorFeature;
import io.varve.node.feature.mqtt.MqttFeature;
import io.varve.node.feature.mqtt.MqttKeys;
import io.varve.node.feature.queues.QueuesFeature;
import io.varve.node.feature.repair.RepairFeature;
import io.varve.node.feature.schemas.SchemasConfig;
import io.varve.node.feature.schemas.SchemasFeature;
import io.varve.node.feature.scrub.ScrubFeature;
import io.varve.node.feature.state.StateConfig;
import io.varve.node.feature.state.StateFeature;
import io.varve.node.feature.tiering.BackupFeature;
import io.varve.node.feature.tiering.RemoteKeys;
import io.varve.node.feature.tiering.TieringFeature;
import io.varve.node.feature.transactions.TransactionsFeature;
import io.varve.node.metrics.CoordinatorMetrics;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** The features of a node, in the order of their start. Those that the listeners serve have fields, from which the broker is assembled. */
public final class Features {
    /** The settings of the features, in the order of the reference. */
    public static final List<FeatureSettings> SETTINGS = List.of(
            RemoteKeys.SETTINGS,
            StateConfig.SETTINGS,
            GroupsFeature.SETTINGS,
            TransactionsFeature.SETTINGS,
            MqttKeys.SETTINGS,
            MirrorConfig.SETTINGS,
            SchemasConfig.SETTINGS,
            HttpApiKeys.SETTINGS);

    final NodeContext node;
    final RepairFeature repair;
    final GroupsFeature groups;
    final TransactionsFeature transactions;
    final QueuesFeature queues;
    final MqttFeature mqtt;
    final TieringFeature tiering;
    final SchemasFeature schemas;
    final List<Feature> all;
    final List<Feature.WithTopic> withTopics;

    Features(NodeContext node, List<Function<FeatureContext, Feature>> further) {
        this.node = node;
        this.repair = new RepairFeature(node, () -> node.base.data().directory());
        this.groups = new GroupsFeature(node);
        this.transactions = new TransactionsFeature(node, groups);
        this.queues = new QueuesFeature(node);
        this.mqtt = new MqttFeature(node);
        this.tiering = new TieringFeature(node);
        this.schemas = new SchemasFeature(node);
        this.all = Stream.<Feature>concat(
                        Stream.of(
                                new BatchLimitFeature(node),
                                repair,
                                new LossFeature(
                                        node, (log, fillers) -> repair.repair().fill(log, fillers)),
                                new ScrubFeature(node, repair),
                                new ClientsFeature(node),
                                new StateFeature(node),
                                groups,
                                transactions,
                                queues,
                                mqtt,
                                schemas, // C1: every kind of state exists before links and backups begin.
                                new MirrorFeature(node),
                                tiering,
                                new BackupFeature(node, tiering)),
                        further.stream().map(create -> create.apply(node)))
                .toList();
        this.withTopics = all.stream()
                .filter(Feature.WithTopic.class::isInstance)
                .map(Feature.WithTopic.class::cast)
                .toList();
        all.forEach(feature -> feature.peerServices().forEach(node::allowCalls));
    }

    /** Returns the topics of the started features, whose coordinators report their metrics from now on. */
    List<InternalTopic> observeTopics() {
        withTopics.forEach(feature ->
                feature.topic().observe(new CoordinatorMetrics(node.metrics().registry(), feature.name())));
        return withTopics.stream().map(Feature.WithTopic::topic).toList();
    }

    void imageChanged() {

        withTopics.forEach(feature -> feature.topic().imageChanged());
        all.forEach(Feature::imageChanged);
    }

    void onIsolated(boolean isolated) {
        withTopics.forEach(feature -> feature.topic().onIsolated(isolated));
        all.forEach(feature -> feature.onIsolated(isolated));
    }
}
