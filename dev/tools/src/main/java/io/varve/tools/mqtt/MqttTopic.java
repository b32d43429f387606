// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mqtt;

import io.varve.client.Consumer;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Reads the topic of the default route with Varve's Java client. */
final class MqttTopic {
    static final String NAME = "mqtt";

    private final Consumer<byte[], byte[]> consumer;
    private final List<TopicPartition> partitions;

    MqttTopic(VarveClient client, boolean fromBeginning) {
        consumer = client.consumer(Serde.bytes(), Serde.bytes()).build();
        partitions = client.admin().describeTopic(NAME).join().partitions().stream()
                .map(one -> new TopicPartition(NAME, one.partition()))
                .toList();
        consumer.assign(partitions);
        (fromBeginning ? consumer.beginningOffsets(partitions) : consumer.endOffsets(partitions))
                .forEach((partition, offset) -> consumer.seek(partition, offset));
    }

    /** Returns the next payloads. */
    List<byte[]> poll() {
        List<byte[]> payloads = new ArrayList<>();
        consumer.poll(Duration.ofSeconds(1)).forEach(record -> payloads.add(record.value()));
        return payloads;
    }

    List<byte[]> readToEnd() {
        Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
        List<byte[]> payloads = new ArrayList<>();
        while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
            payloads.addAll(poll());
        }
        return payloads;
    }
}
