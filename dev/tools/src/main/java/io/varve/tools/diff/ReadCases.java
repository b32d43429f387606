// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopicCollection;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Reading, looking for offsets, and deleting what is before one. */
final class ReadCases extends Cases {
    private String topic = "";
    private Uuid id = Uuid.ZERO_UUID;

    ReadCases(Wire wire) {
        super(wire);
    }

    @Override
    void run() throws Exception {
        topic = topic("read", "retention.ms=-1");
        id = wire.id(topic);
        for (int i = 0; i < 4; i++) { // three records each, a second apart
            SimpleRecord[] records = new SimpleRecord[3];
            for (int j = 0; j < 3; j++) {
                records[j] = new SimpleRecord(1_000_000 + (3 * i + j) * 1000, bytes("k"), new byte[100]);
            }
            produce(topic, MemoryRecords.withRecords(Compression.NONE, records));
        }
        deleteRecords();
        fetch();
        sessions();
        offsets();
        epochs();
    }

    private void deleteRecords() throws Exception {
        for (long offset : new long[] {-2, 0, 4, 2, 13, 1000}) {
            say("delete records before " + offset, () -> delete(topic, 0, offset));
        }
        say("delete records of unknown partition", () -> delete(topic, 9, 1));
        say("delete records of unknown topic", () -> delete(RUN + "none", 0, 1));
        String gone = topic("read-gone");
        say("delete records of empty topic", () -> delete(gone, 0, -1));
        produce(gone, batch("a", "b"));
        say("delete all records", () -> delete(gone, 0, -1));
        say("fetch where all records are deleted", () -> ask(gone, at(2, 1)));
        say("fetch deleted record", () -> ask(gone, at(0, 1)));
        say("offsets where all records are deleted", () -> wire.askLeader(gone, 7, offset(gone, 0, -1, -2, -1, -3, 0)));
        String compacted = topic("read-compacted", "cleanup.policy=compact");
        produce(compacted, MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(NOW, bytes("k"), bytes("v"))));
        say("delete records of compacted topic", () -> delete(compacted, 0, 1));
    }

    private String delete(String of, int partition, long before) throws Exception {
        DeleteRecordsRequestData request = new DeleteRecordsRequestData()
                .setTimeoutMs(5000)
                .setTopics(List.of(new DeleteRecordsTopic()
                        .setName(of)
                        .setPartitions(List.of(
                                new DeleteRecordsPartition().setPartitionIndex(partition).setOffset(before)))));
        return of.endsWith("none") ? wire.ask(2, request) : wire.askLeader(of, 2, request);
    }

    private static FetchPartition at(long offset, int maxBytes) {
        return new FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(maxBytes);
    }

    private static FetchRequestData request(String of, FetchPartition... partitions) {
        return new FetchRequestData()
                .setMaxWaitMs(100)
                .setMinBytes(1)
                .setMaxBytes(1 << 20)
                .setTopics(List.of(new FetchTopic().setTopic(of).setPartitions(List.of(partitions))));
    }

    private String ask(String of, FetchPartition... partitions) throws Exception {
        return wire.askLeader(of, 12, request(of, partitions));
    }

    private void fetch() throws Exception {
        for (long offset : new long[] {-2, -1, 0, 3, 4, 5, 6, 11, 12, 13, Long.MAX_VALUE}) {
            say("fetch at " + offset, () -> ask(topic, at(offset, 1)));
        }
        say("fetch all", () -> ask(topic, at(4, 1 << 20)));
        say("fetch two batches' worth", () -> ask(topic, at(4, 900)));
        say("fetch no bytes", () -> ask(topic, at(4, 0)));
        say("fetch no bytes in all", () -> wire.askLeader(topic, 12, request(topic, at(4, 1 << 20)).setMaxBytes(0)));
        say("fetch more than there is", () -> wire.askLeader(topic, 12, request(topic, at(4, 1 << 20)).setMinBytes(1 << 19)));
        say("fetch at once", () -> wire.askLeader(topic, 12, request(topic, at(12, 1 << 20)).setMinBytes(0)));
        say("fetch without patience", () -> wire.askLeader(topic, 12, request(topic, at(12, 1 << 20)).setMaxWaitMs(0)));
        say("fetch only what is committed", () ->
                wire.askLeader(topic, 12, request(topic, at(4, 1 << 20)).setIsolationLevel((byte) 1)));
        say("fetch unknown partition", () -> ask(topic, at(4, 1).setPartition(9)));
        say("fetch unknown partition beside known", () -> ask(topic, at(4, 1), at(4, 1).setPartition(9)));
        say("fetch unknown topic", () -> wire.ask(12, request(RUN + "none", at(0, 1))));
        say("fetch nothing", () -> wire.ask(12, request(topic).setTopics(List.of())));
        for (int version = 4; version <= 17; version++) {
            int as = version;
            FetchRequestData request = request(topic, at(7, 1));
            request.topics().get(0).setTopicId(id);
            say("fetch version " + as, () -> wire.askLeader(topic, as, request));
        }
        FetchRequestData unknown = request("", at(0, 1));
        unknown.topics().get(0).setTopicId(NO_ID);
        say("fetch unknown id", () -> wire.ask(13, unknown));
        int epoch = wire.leaderEpoch(topic);
        for (int by : new int[] {0, 1}) {
            say("fetch with leader epoch off by " + by, () -> ask(topic, at(4, 1).setCurrentLeaderEpoch(epoch + by)));
            say("fetch after epoch off by " + by, () -> ask(topic, at(7, 1).setLastFetchedEpoch(epoch + by)));
        }
    }

    private void sessions() throws Exception {
        say("fetch in unknown session", () ->
                wire.askLeader(topic, 12, request(topic, at(4, 1)).setSessionId(77).setSessionEpoch(1)));
        say("fetch with epoch of no session", () ->
                wire.askLeader(topic, 12, request(topic, at(4, 1)).setSessionEpoch(5)));
        say("fetch opens a session", () -> wire.askLeader(topic, 12, request(topic, at(4, 1)).setSessionEpoch(0))
                .replaceAll("sessionId=[1-9]\\d*", "sessionId=S"));
    }

    private void offsets() throws Exception {
        long[] times = {-1, -2, -3, -4, -5, -6, -7, 0, 1_000_000, 1_003_500, 1_004_000, 1_007_500, 1_011_000, 1_011_001};
        String empty = topic("read-empty");
        for (long time : times) {
            say("offset at " + time, () -> wire.askLeader(topic, 11, offset(topic, 0, -1, time)));
            say("offset at " + time + ", empty topic", () -> wire.askLeader(empty, 11, offset(empty, 0, -1, time)));
        }
        for (int version = 1; version <= 10; version++) {
            int as = version;
            say("offset version " + as, () -> wire.askLeader(topic, as, offset(topic, 0, -1, 1_007_500)));
        }
        say("offset of unknown partition", () -> wire.askLeader(topic, 7, offset(topic, 9, -1, -1)));
        say("offset of unknown topic", () -> wire.ask(7, offset(RUN + "none", 0, -1, -1)));
        say("offset twice", () -> wire.askLeader(topic, 7, offset(topic, 0, -1, -1, -2)));
        say("offset of what is committed", () ->
                wire.askLeader(topic, 7, offset(topic, 0, -1, -1).setIsolationLevel((byte) 1)));
        int epoch = wire.leaderEpoch(topic);
        for (int by : new int[] {0, 1}) {
            say("offset with leader epoch off by " + by, () ->
                    wire.askLeader(topic, 7, offset(topic, 0, epoch + by, -1)));
        }
        String mixed = topic("read-mixed", "retention.ms=-1");
        produce(mixed, MemoryRecords.withRecords(
                Compression.gzip().build(),
                new SimpleRecord(5000, bytes("a")),
                new SimpleRecord(9000, bytes("b")),
                new SimpleRecord(9000, bytes("c")),
                new SimpleRecord(7000, bytes("d"))));
        for (long time : new long[] {-3, 5001, 9000, 9001}) {
            say("offset at " + time + ", times mixed", () -> wire.askLeader(mixed, 7, offset(mixed, 0, -1, time)));
        }
    }

    private void epochs() throws Exception {
        int epoch = wire.leaderEpoch(topic);
        for (int by : new int[] {0, 1}) {
            say("end of epoch off by " + by, () -> end(topic, 0, -1, epoch + by));
            say("end of epoch for one off by " + by, () -> end(topic, 0, epoch + by, epoch));
        }
        say("end of epoch -1", () -> end(topic, 0, -1, -1));
        say("end of epoch of unknown partition", () -> end(topic, 9, -1, 0));
        String empty = RUN + "read-empty";
        say("end of epoch of empty topic", () -> end(empty, 0, -1, wire.leaderEpoch(empty)));
    }

    private String end(String of, int partition, int current, int epoch) throws Exception {
        OffsetForLeaderTopicCollection topics = new OffsetForLeaderTopicCollection();
        topics.add(new OffsetForLeaderTopic()
                .setTopic(of)
                .setPartitions(Arrays.asList(new OffsetForLeaderPartition()
                        .setPartition(partition)
                        .setCurrentLeaderEpoch(current)
                        .setLeaderEpoch(epoch))));
        return wire.askLeader(of, 4, new OffsetForLeaderEpochRequestData().setReplicaId(-1).setTopics(topics));
    }
}
