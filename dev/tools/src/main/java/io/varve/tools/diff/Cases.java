// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicCollection;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfigCollection;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceDataCollection;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** What cases have in common: names of their own in each run, and one line of what came out. */
abstract class Cases {
    static final String RUN = "run" + Long.toString(System.currentTimeMillis(), 36) + "-";
    static final long NOW = System.currentTimeMillis();
    static final Uuid NO_ID = new Uuid(7, 7);

    interface Case {
        Object run() throws Exception;
    }

    final Wire wire;

    Cases(Wire wire) {
        this.wire = wire;
    }

    abstract void run() throws Exception;

    final void say(String name, Case body) throws IOException {
        String said;
        try {
            said = String.valueOf(body.run());
        } catch (ExecutionException | CompletionException e) {
            said = String.valueOf(e.getCause().getClass().getSimpleName());
        } catch (Exception e) {
            said = e.getClass().getSimpleName();
            wire.close(); // what is still on its way answers nothing that comes
        }
        System.out.println(name + "\t" + said.replace(RUN, "").replaceAll("leaderEpoch=\\d+", "leaderEpoch=E"));
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** A new topic that takes records. */
    String topic(String name, String... configs) throws Exception {
        String topic = RUN + name;
        create(topic, configs);
        for (int i = 0; i < 200 && !wire.askLeader(topic, 7, offset(topic, 0, -1, -1)).contains("NONE"); i++) {
            TimeUnit.MILLISECONDS.sleep(50);
        }
        return topic;
    }

    String create(String topic, String... configs) throws Exception {
        CreatableTopicConfigCollection all = new CreatableTopicConfigCollection();
        for (String config : configs) {
            String[] parts = config.split("=", 2);
            all.add(new CreatableTopicConfig()
                    .setName(parts[0])
                    .setValue(parts.length == 1 ? null : parts[1]));
        }
        return create(
                false,
                new CreatableTopic()
                        .setName(topic)
                        .setNumPartitions(1)
                        .setReplicationFactor((short) 1)
                        .setConfigs(all));
    }

    String create(boolean onlyCheck, CreatableTopic... topics) throws Exception {
        return wire.ask(
                4, // has no configs in its answer, which are told otherwise
                new CreateTopicsRequestData()
                        .setTopics(new CreatableTopicCollection(List.of(topics).iterator()))
                        .setTimeoutMs(10_000)
                        .setValidateOnly(onlyCheck));
    }

    static ListOffsetsRequestData offset(String topic, int partition, int epoch, long... times) {
        return new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setTopics(List.of(new ListOffsetsTopic()
                        .setName(topic)
                        .setPartitions(java.util.Arrays.stream(times)
                                .mapToObj(time -> new ListOffsetsPartition()
                                        .setPartitionIndex(partition)
                                        .setCurrentLeaderEpoch(epoch)
                                        .setTimestamp(time))
                                .toList())));
    }

    static MemoryRecords batch(String... values) {
        return MemoryRecords.withRecords(Compression.NONE, records(NOW, values));
    }

    static SimpleRecord[] records(long time, String... values) {
        return java.util.Arrays.stream(values)
                .map(value -> new SimpleRecord(time, bytes(value)))
                .toArray(SimpleRecord[]::new);
    }

    static MemoryRecords idempotent(long producer, int epoch, int sequence, String... values) {
        return MemoryRecords.withIdempotentRecords(
                Compression.NONE, producer, (short) epoch, sequence, records(NOW, values));
    }

    /** The same with a byte changed or a number overwritten, and its checksum left or made anew. */
    static MemoryRecords changed(MemoryRecords batch, int at, int value, boolean newChecksum) {
        ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes()).put(batch.buffer());
        bytes.putInt(at, value);
        if (newChecksum) {
            java.util.zip.CRC32C sum = new java.util.zip.CRC32C();
            sum.update(bytes.array(), 21, bytes.capacity() - 21);
            bytes.putInt(17, (int) sum.getValue());
        }
        return MemoryRecords.readableRecords(bytes.flip());
    }

    String produce(String topic, BaseRecords records) throws Exception {
        return wire.askLeader(topic, 11, produce(topic, Uuid.ZERO_UUID, 0, -1, records));
    }

    static ProduceRequestData produce(String topic, Uuid id, int partition, int acks, BaseRecords records) {
        TopicProduceDataCollection topics = new TopicProduceDataCollection();
        topics.add(new TopicProduceData()
                .setName(topic)
                .setTopicId(id)
                .setPartitionData(
                        List.of(new PartitionProduceData().setIndex(partition).setRecords(records))));
        return new ProduceRequestData().setAcks((short) acks).setTimeoutMs(5000).setTopicData(topics);
    }
}
