// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.ConsumerRecord;
import io.varve.client.TopicDescription;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.StreamSupport;

/** Prints only the records with one key. Confined to one thread. */
@SuppressWarnings("ArrayRecordComponent")
record KeyFilter(byte[] key, RecordPrinter printer) implements RecordPrinter {
    /** Leaves out the partitions in which a topic with {@code key.conditions} cannot have the key. */
    ReadPlan narrow(VarveClient client, ReadPlan plan) {
        Map<String, TopicDescription> topics = new HashMap<>();
        return plan.beginningAt((partition, range) -> {
            TopicDescription topic =
                    topics.computeIfAbsent(partition.topic(), name -> TopicLookup.describe(client, name));
            boolean hasOnePlace = topic.configs().stream()
                    .anyMatch(config -> config.name().equals("key.conditions") && config.hasValue("true"));
            return hasOnePlace
                            && !TopicPartition.ofKey(
                                            topic.name(),
                                            key,
                                            topic.partitions().size())
                                    .equals(partition)
                    ? range.end()
                    : range.begin();
        });
    }

    @Override
    public boolean wants(ConsumerRecord<byte[], byte[]> record) {
        return Arrays.equals(key, record.key());
    }

    @Override
    public void expect(Iterable<ConsumerRecord<byte[], byte[]>> records) {
        printer.expect(StreamSupport.stream(records.spliterator(), false)
                .filter(this::wants)
                .toList());
    }

    @Override
    public void print(ReadRecord from) throws IOException {
        printer.print(from);
    }

    @Override
    public void end() throws IOException {
        printer.end();
    }

    @Override
    public Optional<String> notice() {
        return printer.notice();
    }
}
