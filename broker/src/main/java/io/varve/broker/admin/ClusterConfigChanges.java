// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigKey;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.NearestName;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import io.varve.proto.v1.AlterClusterConfigsResponse;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Validates, applies and audits a change of cluster configs. <i>Thread-safe.</i> */
record ClusterConfigChanges(AdminContext context, AuditLog audit) {

    /** Far more than valid input needs. They bound the work and the length of a refusal. */
    private static final int MAX_NAMES = 100;

    private static final int MAX_TEXT_LENGTH = 200;

    /** The caller is authorized already. */
    CompletableFuture<AlterClusterConfigsResponse> alter(Caller caller, AlterClusterConfigsRequest request) {
        MetadataImage image = context.image().get();
        int node = request.getNodeId();
        // The overrides of a node that was removed can still be unset.
        if (node < 0 || (node != ClusterConfigs.CLUSTER && request.getSetCount() > 0)) {
            AdminErrors.requireNode(image, node, "");
        }
        SortedMap<String, Optional<String>> changes = validated(image, request);
        if (changes.containsKey(ClusterConfigCatalog.BACKUP)) { // O21: it exports password verifiers.
            caller.requireSuperUser("change " + ClusterConfigCatalog.BACKUP);
        }
        var response = AlterClusterConfigsResponse.newBuilder()
                .addAllConfigs(ClusterConfigDescriptions.changed(ClusterConfigs.of(image), node, changes))
                .build();
        var command = new AlterEntityConfigs(EntityType.CLUSTER, ClusterConfigs.entityName(node), false, changes);

        if (request.getValidateOnly()) {
            return context.controllerFor(caller).dryRun(command).thenApply(valid -> response);
        }
        return context.controllerFor(caller).alterEntityConfigs(command).thenApply(done -> {
            audit.changed(caller, auditText(node, changes));
            return response;
        });
    }

    /** Returns the changes under their stored names, or throws with every problem. */
    private SortedMap<String, Optional<String>> validated(MetadataImage image, AlterClusterConfigsRequest request) {
        requireBounded(request);
        SortedMap<String, Optional<String>> given = new TreeMap<>();
        request.getUnsetList().forEach(name -> given.put(name, Optional.empty()));
        request.getSetMap().forEach((name, value) -> {
            if (given.put(name, Optional.of(value)) != null) {
                throw AdminErrors.invalid("cluster config " + name + " cannot be both set and unset");
            }
        });
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        List<String> problems = new ArrayList<>();
        given.forEach((name, value) -> {
            ClusterConfigKey key = ClusterConfigCatalog.find(name).orElse(null);
            if (key == null) {
                problems.add(unknown(name));
                return;
            }
            Optional<String> plain = value.map(key::plain);
            if (changes.put(key.name(), plain) != null) {
                problems.add(key.name() + " and " + key.kafkaName() + " are the same config: name only one");
            }
            plain.flatMap(text -> problem(image, request.getNodeId(), key, text))
                    .ifPresent(problems::add);
        });
        if (!problems.isEmpty()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_CONFIG,
                    String.join("; ", problems),
                    "varve config explain lists the cluster configs and their valid values");
        }
        return changes;
    }

    private static void requireBounded(AlterClusterConfigsRequest request) {
        int names = request.getSetCount() + request.getUnsetCount();
        if (names < 1 || names > MAX_NAMES) {
            throw AdminErrors.invalid(
                    "a change must name 1 to %d cluster configs, but this one names %d".formatted(MAX_NAMES, names));
        }
        Map<String, String> set = request.getSetMap();
        int longest = Stream.of(set.keySet(), set.values(), request.getUnsetList())
                .flatMapToInt(texts -> texts.stream().mapToInt(String::length))
                .max()
                .orElse(0);
        if (longest > MAX_TEXT_LENGTH) {
            throw AdminErrors.invalid("a name or value of a cluster config has %d characters, but the limit is %d"
                    .formatted(longest, MAX_TEXT_LENGTH));
        }
    }

    private Optional<String> problem(MetadataImage image, int node, ClusterConfigKey key, String value) {
        if (node != ClusterConfigs.CLUSTER && !key.perNode()) {
            return Optional.of(key.name() + " is the same on all nodes: set it for the cluster, not for node " + node);
        }
        return key.problem(value).or(() -> beyondCluster(image, key.name(), value));
    }

    /** Refuses a default with which no topic could be created. */
    private Optional<String> beyondCluster(MetadataImage image, String name, String value) {
        int nodes = image.brokers().size();
        if (name.equals(ClusterConfigCatalog.REPLICATION_FACTOR) && Long.parseLong(value) > nodes) {
            return Optional.of(
                    "%s = %s exceeds the number of nodes, %d: add nodes first".formatted(name, value, nodes));
        }
        BatchLimit limit = BatchLimit.smallest(image, context.node());
        if (name.equals(ClusterConfigCatalog.TOPIC_DEFAULT + TopicConfigCatalog.MAX_MESSAGE_BYTES)
                && Long.parseLong(value) > limit.bytes()) {
            return Optional.of(limit.exceededBy(name, value) + ": " + BatchLimit.hint(Long.parseLong(value)));
        }
        return Optional.empty();
    }

    private String unknown(String name) {
        if (ClusterConfigCatalog.all().containsKey(ClusterConfigCatalog.TOPIC_DEFAULT + name)) {
            return "%s is a topic config: write %s%s for its default"
                    .formatted(name, ClusterConfigCatalog.TOPIC_DEFAULT, name);
        }
        if (context.local().settingKeys().stream().anyMatch(key -> key.getName().equals(name))) {
            return name + " cannot be changed while a node runs: change it in node.yaml and restart the node";
        }
        List<String> names = ClusterConfigCatalog.all().values().stream()
                .flatMap(key -> Stream.of(key.name(), key.kafkaName()))
                .toList();
        return "there is no cluster config \"" + name + "\""
                + NearestName.ofSetting(name, names)
                        .map(nearest -> ", the nearest is \"" + nearest + "\"")
                        .orElse(", and the other settings of a node are in its node.yaml");
    }

    private static String auditText(int node, SortedMap<String, Optional<String>> changes) {
        String subject = node == ClusterConfigs.CLUSTER ? "cluster configs: " : "configs of node " + node + ": ";
        return changes.entrySet().stream()
                .map(change -> change.getValue()
                        .map(value -> "set " + change.getKey() + "=" + value)
                        .orElse("unset " + change.getKey()))
                .collect(Collectors.joining(", ", subject, ""));
    }
}
