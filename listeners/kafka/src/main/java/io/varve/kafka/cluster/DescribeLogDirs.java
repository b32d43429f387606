// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.NodeDisk;
import io.varve.proto.v1.NodeDiskStatus;
import io.varve.replication.PartitionStatus;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** What lies on this node's disk. */
public final class DescribeLogDirs implements Handler<DescribeLogDirsRequestData> {
    private final KafkaNode node;

    public DescribeLogDirs(KafkaNode node) {
        this.node = node;
    }

    @Override
    public void handle(Call call, DescribeLogDirsRequestData request) {
        NodeDisk disk = node.administration().disk();
        DescribeLogDirsResult directory =
                new DescribeLogDirsResult().setLogDir(disk.getDirectory()).setUsableBytes(disk.getFreeBytes());
        if (disk.getStatus() == NodeDiskStatus.NODE_DISK_STATUS_OFFLINE) {
            directory.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
        } else {
            node.image().get().topics().all().stream()
                    .sorted(Comparator.comparing(TopicImage::name))
                    .forEach(topic -> add(topic, request.topics(), directory));
        }
        call.answer(new DescribeLogDirsResponseData().setResults(List.of(directory)));
    }

    /** @param asked null for all */
    private void add(
            TopicImage topic,
            DescribeLogDirsRequestData.@Nullable DescribableLogDirTopicCollection asked,
            DescribeLogDirsResult directory) {
        DescribableLogDirTopic some = asked == null ? null : asked.find(topic.name());
        if (asked != null && some == null) {
            return;
        }
        List<DescribeLogDirsPartition> here = topic.partitions().stream()
                .filter(partition -> some == null || some.partitions().contains(partition.partition()))
                .flatMap(partition -> describe(topic, partition.partition()))
                .toList();
        if (!here.isEmpty()) {
            directory
                    .topics()
                    .add(new DescribeLogDirsTopic().setName(topic.name()).setPartitions(here));
        }
    }

    private Stream<DescribeLogDirsPartition> describe(TopicImage topic, int number) {
        return node
                .data()
                .queries()
                .status(topic.id(), number)
                .map(PartitionStatus::positions)
                .map(positions -> new DescribeLogDirsPartition()
                        .setPartitionIndex(number)
                        .setPartitionSize(positions.sizeBytes())
                        .setOffsetLag(Math.max(0, positions.highWatermark() - positions.logEndOffset())))
                .stream();
    }
}
