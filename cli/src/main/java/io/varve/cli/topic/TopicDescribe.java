// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import static io.varve.proto.v1.TopicServiceGrpc.getDescribeTopicsMethod;

import io.varve.cli.NodeIds;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.v1.DescribeTopicsRequest;
import io.varve.proto.v1.DescribeTopicsResponse;
import io.varve.proto.v1.PartitionDescription;
import io.varve.proto.v1.PartitionTiers;
import io.varve.proto.v1.TopicDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        aliases = "get",
        description = "Show the configs, partitions and offsets of topics.",
        footer = {"  varve topic describe orders", "  varve topic describe orders --configs"})
final class TopicDescribe extends ReportCommand {
    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "The topic names.")
    private List<String> names = List.of();

    @Option(names = "--configs", description = "Also show the configs that have their default values.")
    private boolean allConfigs;

    @Override
    protected int run() {
        var request = DescribeTopicsRequest.newBuilder().addAllNames(names);
        DescribeTopicsResponse response = connect().call(getDescribeTopicsMethod(), request.build());
        return printReports(
                response, response.getTopicsList(), TopicDescription::getError, topic -> render(topic, allConfigs));
    }

    static String render(TopicDescription topic, boolean allConfigs) {
        long records = 0;
        long bytes = 0;
        Table table = new Table(
                ">PARTITION",
                ">LEADER",
                ">EPOCH",
                "REPLICAS",
                "ISR",
                ">START",
                ">HW",
                ">LEO",
                ">FLUSHED",
                ">SIZE",
                "STATUS");
        for (PartitionDescription partition : topic.getPartitionsList()) {
            records += partition.getHighWatermark() - partition.getLogStartOffset();
            bytes += partition.getSizeBytes();
            table.row(
                    partition.getPartition(),
                    partition.getLeader() == 0 ? "none" : partition.getLeader(),
                    partition.getLeaderEpoch(),
                    NodeIds.text(partition.getReplicasList()),
                    NodeIds.text(partition.getIsrList()),
                    partition.getLogStartOffset(),
                    partition.getHighWatermark(),
                    partition.getLogEndOffset(),
                    partition.getFlushedEndOffset(),
                    topic.getTiered() ? totalSize(List.of(partition)) : Units.humanBytes(partition.getSizeBytes()),
                    status(partition));
        }
        String head = "TOPIC %s   ID %s   PARTITIONS %d   RF %d   MIN-ISR %d   DURABILITY %s%n"
                .formatted(
                        topic.getName(),
                        topic.getTopicId(),
                        topic.getPartitionsCount(),
                        topic.getReplicationFactor(),
                        topic.getMinInsyncReplicas(),
                        topic.getDurability());
        String sizes = topic.getTiered()
                ? "SIZE " + totalSize(topic.getPartitionsList()) + "   LOCAL SIZE " + Units.humanBytes(bytes)
                        + "   REMOTE SIZE " + remoteSize(topic.getPartitionsList())
                : "SIZE " + Units.humanBytes(bytes);
        String totals = "RECORDS %s   %s%n".formatted(Units.grouped(records), sizes);
        String configs = topic.getConfigsList().stream()
                .filter(config -> allConfigs || !config.getIsDefault())
                .map(config -> "CONFIG %s=%s%s%n"
                        .formatted(config.getName(), config.getValue(), config.getIsDefault() ? "   (default)" : ""))
                .collect(Collectors.joining());
        String mode = TopicList.mode(topic.getMode(), topic.getLink())
                .map(text -> "MODE " + text + "\n")
                .orElse("");
        return head + mode + totals + configs + table.render() + (topic.getTiered() ? "\n" + tiers(topic) : "");
    }

    private static String tiers(TopicDescription topic) {
        Table table = new Table(
                ">PARTITION",
                ">LOCAL START",
                ">LOCAL SIZE",
                ">REMOTE END",
                ">REMOTE SIZE",
                ">UPLOAD LAG",
                "REMOTE STATUS");
        for (PartitionDescription partition : topic.getPartitionsList()) {
            PartitionTiers tiers = partition.getTiers();
            boolean isKnown = knowsRemote(partition);
            table.row(
                    partition.getPartition(),
                    partition.hasTiers() ? tiers.getLocalStartOffset() : "-",
                    partition.hasTiers() ? Units.humanBytes(partition.getSizeBytes()) : "-",
                    isKnown ? tiers.getRemoteEndOffset() : "-",
                    isKnown ? Units.humanBytes(tiers.getRemoteSizeBytes()) : "-",
                    isKnown ? lag(tiers) : "-",
                    remoteStatus(partition));
        }
        return table.render();
    }

    private static boolean knowsRemote(PartitionDescription partition) {
        return partition.hasTiers() && partition.getTiers().getRemoteEndOffset() >= 0;
    }

    private static String totalSize(List<PartitionDescription> partitions) {
        return partitions.stream().allMatch(partition -> partition.getTiers().hasTotalSizeBytes())
                ? Units.humanBytes(partitions.stream()
                        .mapToLong(partition -> partition.getTiers().getTotalSizeBytes())
                        .sum())
                : "unknown";
    }

    private static String remoteSize(List<PartitionDescription> partitions) {
        return partitions.stream().allMatch(TopicDescribe::knowsRemote)
                ? Units.humanBytes(partitions.stream()
                        .mapToLong(partition -> partition.getTiers().getRemoteSizeBytes())
                        .sum())
                : "unknown";
    }

    private static String lag(PartitionTiers tiers) {
        return Units.humanBytes(tiers.getUploadLagBytes())
                + (tiers.getUploadLagBytes() == 0 ? "" : ", " + Units.span(tiers.getUploadLagMs()));
    }

    private static String remoteStatus(PartitionDescription partition) {
        PartitionTiers tiers = partition.getTiers();
        if (!tiers.getConflict().isEmpty()) {
            return "conflict: " + tiers.getConflict();
        } else if (!tiers.getStoreError().isEmpty()) {
            return "store error: " + tiers.getStoreError();
        } else if (tiers.getUploadOverdue()) {
            return "behind";
        }
        return knowsRemote(partition) ? "ok" : "unknown";
    }

    /** Returns the leader's status, or "under-replicated" if that is "ok" and a replica is outside the ISR. */
    private static String status(PartitionDescription partition) {
        List<Integer> missing = new ArrayList<>(partition.getReplicasList());
        missing.removeAll(partition.getIsrList());
        return partition.getStatus().equals("ok") && !missing.isEmpty()
                ? "under-replicated (" + NodeIds.text(missing) + ")"
                : partition.getStatus();
    }
}
