// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.broker.Broker;
import io.varve.broker.admin.ClusterAdmin;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.NodeDisk;
import io.varve.proto.v1.NodeDiskStatus;
import java.util.List;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;

/** Describes this node's data directory and the replicas in it. */
public record DescribeLogDirs(Broker broker) implements Handler<DescribeLogDirsRequestData> {

    @Override
    public void handle(Call call, DescribeLogDirsRequestData request) {
        var wanted = request.topics(); // null means all
        ClusterAdmin.LogDirectory directory = broker.admin()
                .cluster()
                .logDirectory(call.caller(), topic -> wanted == null || wanted.find(topic) != null);
        NodeDisk disk = directory.disk();
        var result = new DescribeLogDirsResult()
                .setLogDir(disk.getDirectory())
                .setUsableBytes(disk.getFreeBytes())
                .setTotalBytes(
                        disk.getTotalBytes() > 0 ? disk.getTotalBytes() : DescribeLogDirsResponse.UNKNOWN_VOLUME_BYTES);
        if (disk.getStatus() == NodeDiskStatus.NODE_DISK_STATUS_OFFLINE) {
            result.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
        } else {
            directory.replicas().forEach((topic, replicas) -> {
                List<DescribeLogDirsPartition> partitions = replicas.stream()
                        .filter(replica -> wanted == null
                                || wanted.find(topic).partitions().contains(replica.partition()))
                        .map(DescribeLogDirs::encode)
                        .toList();
                if (!partitions.isEmpty()) {
                    result.topics()
                            .add(new DescribeLogDirsTopic().setName(topic).setPartitions(partitions));
                }
            });
        }
        call.answer(new DescribeLogDirsResponseData().setResults(List.of(result)));
    }

    private static DescribeLogDirsPartition encode(ClusterAdmin.ReplicaSize replica) {
        return new DescribeLogDirsPartition()
                .setPartitionIndex(replica.partition())
                .setPartitionSize(replica.sizeBytes())
                .setOffsetLag(replica.offsetLag());
    }
}
