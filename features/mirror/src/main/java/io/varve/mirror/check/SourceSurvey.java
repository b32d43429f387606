// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.check;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.topic.TopicLimits;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.Source.ConfigKind;
import io.varve.mirror.api.SourceAcl;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.api.SourceGroup;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourceMetadata.Topic;
import io.varve.mirror.api.SourcePartition;
import io.varve.mirror.source.BlockingSource;
import io.varve.proto.internal.v1.MirrorProbeFailure;
import io.varve.proto.internal.v1.ProbeMirrorSourceResponse;
import io.varve.proto.v1.CheckMirrorResponse;
import io.varve.record.Sizes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;

/** One check of a source that has answered. A problem prevents the link's creation, and a warning does not. <i>Confined to the check's thread.</i> */
final class SourceSurvey {
    private static final String SEND_BUFFER = "socket.send.buffer.bytes";
    private static final long MIB = 1 << 20;

    /** A send buffer is reported if it limits a connection to less than this, at a round trip that is not just a busy machine. */
    private static final long BYTES_PER_SECOND_MIN = 25 * MIB;

    private static final long ROUND_TRIP_MILLIS_MIN = 10;

    private final BlockingSource source;
    private final SourceMetadata metadata;
    private final MetadataImage local;
    private final LinkSpec spec;
    private final int maxBatchBytes;
    private final Findings problems = Findings.perReason();
    private final Findings warnings = Findings.perReason();
    private final TopicSurvey topicSurvey;

    SourceSurvey(
            BlockingSource source,
            SourceMetadata metadata,
            MetadataImage local,
            String link,
            LinkSpec spec,
            int maxBatchBytes) {
        this.source = source;
        this.metadata = metadata;
        this.local = local;
        this.spec = spec;
        this.maxBatchBytes = maxBatchBytes;
        this.topicSurvey = new TopicSurvey(source, local, link, spec, problems, warnings);
    }

    /**
     * @param probes by node
     * @param topicDefaults what this node gives a new topic
     */
    CheckMirrorResponse run(
            Map<Integer, CompletableFuture<ProbeMirrorSourceResponse>> probes, NewTopicSpec topicDefaults) {
        var response = CheckMirrorResponse.newBuilder().setSourceClusterId(metadata.clusterId());
        metadata.brokers().forEach(broker -> response.addBrokers(broker.address()));
        List<ProbeMirrorSourceResponse> nodes = collect(probes);
        if (!isThisCluster()) {
            List<Topic> topics = topicSurvey.select(metadata);
            int partitions =
                    topics.stream().mapToInt(topic -> topic.partitions().size()).sum();
            response.setPartitions(partitions);
            topics.stream().limit(MirrorLink.MAX_PARTITIONS).forEach(topic -> response.addTopics(topic.name()));
            // The other requests would fail in the same way as the probes, each after its own timeout.
            boolean reachesAll = nodes.stream().allMatch(node -> node.getFailuresCount() == 0);
            if (fits("TOO_MANY_PARTITIONS", partitions, "partitions", MirrorLink.MAX_PARTITIONS, "--topics")
                    && reachesAll) {
                topicSurvey.examine(topics, maxBatchBytes);
                topicSurvey.checkReplicas(topics, topicDefaults);
                response.addAllGroups(groups());
                checkDisks(topics, nodes, probes.size());
                checkSendBuffers(nodes.stream()
                        .mapToLong(ProbeMirrorSourceResponse::getRoundTripMs)
                        .max()
                        .orElse(0));
                response.setFenceCommand(checkAcls(response.getTopicsList()));
            }
        }
        return response.addAllProblems(problems.toList())
                .addAllWarnings(warnings.toList())
                .build();
    }

    /** Waits for the nodes' probes, and reports each failure once, with all nodes that have it. */
    private List<ProbeMirrorSourceResponse> collect(Map<Integer, CompletableFuture<ProbeMirrorSourceResponse>> probes) {
        var responses = new ArrayList<ProbeMirrorSourceResponse>();
        Map<MirrorProbeFailure, List<Integer>> failures = new LinkedHashMap<>();
        probes.forEach((node, probe) -> {
            try {
                ProbeMirrorSourceResponse response = probe.join(); // Each probe has a timeout.
                responses.add(response);
                response.getFailuresList()
                        .forEach(failure -> failures.computeIfAbsent(failure, unused -> new ArrayList<>())
                                .add(node));
            } catch (CompletionException e) {
                warnings.add(
                        "NODE_NOT_CHECKED",
                        "node=" + node,
                        "node " + node + " did not check its connections to the source: "
                                + BrokerException.unwrap(e).getMessage(),
                        "repeat the check when it is available");
            }
        });
        failures.forEach((failure, nodes) -> problems.add(
                failure.getReason(),
                nodes.size() == 1 ? "node=" + nodes.get(0) : "",
                (nodes.size() == 1 ? "on node " : "on nodes ")
                        + nodes.stream().map(String::valueOf).collect(Collectors.joining(", ")) + ", "
                        + failure.getMessage(),
                ""));
        return responses;
    }

    /** X3: deployments repeat cluster ids, but topic ids are random, and a mirror has an id of its own. */
    private boolean isThisCluster() {
        Optional<Topic> shared = metadata.topics().values().stream()
                .filter(Answer::isOk)
                .map(Answer::value)
                .filter(topic ->
                        Optional.ofNullable(topic.id()).flatMap(local::topic).isPresent())
                .findFirst();
        shared.ifPresent(topic -> problems.add(
                "SAME_CLUSTER",
                "",
                "the source is this cluster, or a copy of its data: both have a topic with the id " + topic.id(),
                "give the address of another cluster"));
        return shared.isPresent();
    }

    private boolean fits(String reason, int count, String things, int limit, String option) {
        if (count > limit) {
            problems.add(
                    reason,
                    "",
                    "the link selects " + count + " " + things + ", but the limit is " + limit,
                    "narrow " + option + ", or use several links");
        }
        return count <= limit;
    }

    private List<String> groups() {
        if (spec.groups().include().isEmpty()) {
            return List.of();
        }
        var configured = source.calls.configuredGroups();
        var named = source.calls.members(spec.groups().literals());
        Answer<List<SourceGroup>> listed = source.await(source.calls.groups());
        if (!listed.isOk()) {
            warnings.add("", listed.failure());
        }
        Set<String> groups = SourceGroup.areQueues(
                        listed.orElse(List.of()), source.await(configured).orElse(List.of()), Map.of())
                .keySet();
        groups.removeIf(name -> !spec.groups().contains(name));
        source.await(named).forEach((name, members) -> {
            if (members.failedAs(Reason.NOT_AUTHORIZED)) {
                problems.add("group=" + name, members.failure());
            }
        });
        if (listed.isOk() && groups.isEmpty()) {
            warnings.add(
                    "NO_GROUPS",
                    "",
                    "the link's principal can see no group that matches "
                            + String.join(", ", spec.groups().include()),
                    "if the source has groups whose offsets you need, check --groups, and that the principal may describe them");
        }
        return fits("TOO_MANY_GROUPS", groups.size(), "groups", MirrorLink.MAX_GROUPS, "--groups")
                ? List.copyOf(groups)
                : List.of();
    }

    /** Sizes that the source does not report count as 0, so the need is a lower bound. So does what a source keeps in tiered storage. */
    private void checkDisks(List<Topic> topics, List<ProbeMirrorSourceResponse> nodes, int nodeCount) {
        List<SourcePartition> missing = topics.stream()
                .filter(topic -> local.topic(topic.name()).isEmpty())
                .flatMap(topic -> topic.partitions().stream())
                .toList();
        var sizes = source.await(source.calls.sizes(missing)).values();
        if (nodes.isEmpty() || sizes.isEmpty()) {
            return;
        }
        long replicas = ClusterConfigs.of(local)
                .number(
                        ClusterConfigs.CLUSTER,
                        ClusterConfigCatalog.REPLICATION_FACTOR,
                        TopicLimits.defaultReplicationFactor(nodeCount));
        double totalBytes =
                sizes.stream().filter(Answer::isOk).mapToDouble(Answer::value).sum();
        long needed = (long) (totalBytes * replicas / nodeCount);
        long free = nodes.stream()
                .mapToLong(ProbeMirrorSourceResponse::getFreeBytes)
                .min()
                .orElseThrow();
        if (needed > free) {
            warnings.add(
                    "DISK_SPACE",
                    "",
                    "the topics need about " + Sizes.of(needed, free) + " on each node, but the fullest node has "
                            + Sizes.of(free, needed) + " free",
                    "add disk space or select fewer topics; copying waits while a disk is nearly full");
        } else if (sizes.stream().noneMatch(Answer::isOk)) {
            warnings.add(
                    "SIZE_UNKNOWN",
                    "",
                    "the source does not report the size of its topics, and the fullest node has " + Sizes.of(free)
                            + " free",
                    "compare them yourself, or let the link's principal describe the source cluster");
        }
    }

    /** A broker has at most one send buffer in flight per round trip. Linux doubles the configured size. */
    private void checkSendBuffers(long roundTripMillis) {
        if (roundTripMillis < ROUND_TRIP_MILLIS_MIN) {
            return;
        }
        List<String> brokers = metadata.brokers().stream()
                .map(broker -> Integer.toString(broker.id()))
                .toList();
        source.await(source.calls.configs(ConfigKind.BROKER, brokers)).values().stream()
                .filter(Answer::isOk)
                .map(configs -> configs.value().values().getOrDefault(SEND_BUFFER, ""))
                .filter(text -> text.matches("\\d{1,10}"))
                .mapToLong(Long::parseLong)
                .min()
                .ifPresent(bytes -> {
                    long bytesPerSecond = 2 * bytes * 1_000 / roundTripMillis;
                    if (bytesPerSecond < BYTES_PER_SECOND_MIN) {
                        warnings.add(
                                "SMALL_SEND_BUFFER",
                                "",
                                "the source's " + SEND_BUFFER + "=" + bytes + " limits each connection to about "
                                        + Sizes.of(bytesPerSecond) + "/s at the measured round trip of "
                                        + roundTripMillis + " ms",
                                "set it to -1 on the source's brokers, which lets the kernel choose");
                    }
                });
    }

    /** Returns the command that fences the source's producers (X21), or an empty string. */
    private String checkAcls(List<String> topics) {
        Answer<List<SourceAcl>> acls = source.await(source.calls.acls());
        boolean sourceEnforces = acls.isOk() ? !acls.value().isEmpty() : acls.failedAs(Reason.NOT_AUTHORIZED);
        if (sourceEnforces && local.security().mode() != AccessMode.ENFORCE) {
            warnings.add(
                    "ACLS_NOT_ENFORCED",
                    "",
                    "the source has ACLs, but this cluster enforces none, so every client can read the mirror topics",
                    "copy them with varve mirror acls, and enforce them with varve acl mode enforce");
        }
        if (acls.failedAs(Reason.ACLS_DISABLED)) {
            return "";
        }
        FenceCommand.firstWithoutAcl(topics, acls.orElse(List.of()))
                .ifPresent(topic -> warnings.add(
                        "FENCE_MAY_BLOCK_READS",
                        "",
                        "the link sees no ACL for topic " + topic
                                + " on the source; if that is Kafka with allow.everyone.if.no.acl.found=true, the ACL that"
                                + " denies writes also locks out the link and the consumers",
                        "before you deny writes, allow them Read and DescribeConfigs on every such topic"));
        return FenceCommand.of(metadata.brokers().get(0).address(), spec.topics(), topics);
    }
}
