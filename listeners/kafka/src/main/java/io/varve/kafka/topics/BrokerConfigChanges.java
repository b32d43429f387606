// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import java.util.List;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Decodes changes of the resource BROKER into changes of cluster configs. An invalid request throws Kafka's exception for it. */
final class BrokerConfigChanges {
    static final String UNCLEAN_RECOVERY = ClusterConfigCatalog.TOPIC_DEFAULT + TopicConfigCatalog.UNCLEAN_RECOVERY;

    private BrokerConfigChanges() {}

    /** Every config that the request omits is unset. */
    static AlterClusterConfigsRequest.Builder replace(
            MetadataImage image, String resource, List<AlterConfigsRequestData.AlterableConfig> configs) {
        var change = AlterClusterConfigsRequest.newBuilder().setNodeId(node(resource));
        configs.forEach(config -> set(change, config.name(), config.value()));
        ClusterConfigCatalog.all().values().stream()
                .filter(key -> ClusterConfigs.of(image)
                        .stored(change.getNodeId(), key.name())
                        .isPresent())
                .filter(key -> !change.containsSet(key.name()) && !change.containsSet(key.kafkaName()))
                .forEach(key -> change.addUnset(key.name()));
        return change;
    }

    static AlterClusterConfigsRequest.Builder change(
            String resource, List<IncrementalAlterConfigsRequestData.AlterableConfig> configs) {
        var change = AlterClusterConfigsRequest.newBuilder().setNodeId(node(resource));
        for (IncrementalAlterConfigsRequestData.AlterableConfig config : configs) {
            if (config.configOperation() == OpType.SET.id()) {
                set(change, config.name(), config.value());
            } else if (config.configOperation() == OpType.DELETE.id()) {
                // Deleting an unknown config changes nothing. Kafka's reassignment tool relies on that.
                String name = config.name().equals(ConfigDialect.UNCLEAN_ELECTION) ? UNCLEAN_RECOVERY : config.name();
                ClusterConfigCatalog.find(name).ifPresent(key -> change.addUnset(key.name()));
            } else {
                throw Errors.INVALID_CONFIG.exception(
                        "broker config " + config.name() + " can only be changed with SET and DELETE");
            }
        }
        return change;
    }

    private static void set(AlterClusterConfigsRequest.Builder change, String name, @Nullable String value) {
        if (value == null) {
            throw Errors.INVALID_REQUEST.exception("broker config " + name + " has no value: use DELETE to remove it");
        }
        if (name.equals(ConfigDialect.UNCLEAN_ELECTION)) {
            change.putSet(UNCLEAN_RECOVERY, ConfigDialect.recovery(value.strip()));
        } else {
            change.putSet(name, value);
        }
    }

    /** The empty name is Kafka's default for all brokers. */
    private static int node(String resource) {
        if (resource.isEmpty()) {
            return ClusterConfigs.CLUSTER;
        }
        if (!resource.matches("[1-9][0-9]{0,8}")) {
            throw Errors.INVALID_REQUEST.exception("\"" + resource + "\" is not a node id");
        }
        return Integer.parseInt(resource);
    }
}
