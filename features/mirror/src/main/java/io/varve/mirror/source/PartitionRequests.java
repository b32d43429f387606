// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetch;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.api.OpenTransaction;
import io.varve.mirror.api.Source.OffsetKind;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.api.SourcePartition;
import io.varve.mirror.source.Request.Api;
import io.varve.storage.Arrivals;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** The requests that go to a partition's leader. */
final class PartitionRequests {
    /** Version 10 allows zstd. Version 13 names topics by id, so that a recreated topic cannot answer for the old one. */
    private static final Api<FetchResponseData> FETCH =
            new Api<>(FetchResponseData::new, FetchResponseData::throttleTimeMs, 10, 13);

    private static final int FETCH_BY_ID = 13;

    /** Version 4 checks the leader epoch. From version 5, a new leader reports no high watermark that is lower than its predecessor's. */
    private static final Api<ListOffsetsResponseData> LIST_OFFSETS =
            new Api<>(ListOffsetsResponseData::new, ListOffsetsResponseData::throttleTimeMs, 4, 6);

    private static final Api<ListOffsetsResponseData> LIST_LOCAL_STARTS =
            new Api<>(ListOffsetsResponseData::new, ListOffsetsResponseData::throttleTimeMs, 8, 8);

    private static final Api<DescribeProducersResponseData> DESCRIBE_PRODUCERS =
            new Api<>(DescribeProducersResponseData::new, DescribeProducersResponseData::throttleTimeMs, 0, 0);

    private static final Api<DescribeLogDirsResponseData> DESCRIBE_LOG_DIRS =
            new Api<>(DescribeLogDirsResponseData::new, DescribeLogDirsResponseData::throttleTimeMs, 1, 3);

    private static final int CONSUMER_REPLICA_ID = -1;

    /** Upper bounds for what a Fetch response has for each partition, besides its records and its topic's name. */
    private static final int FETCH_BYTES_PER_PARTITION = 96;

    private static final int FETCH_FIELDS_PER_PARTITION = 64;

    /** Some brokers list aborted transactions at either isolation level. */
    private static final int ABORTED_FIELDS_MAX = 400_000;

    private static final int FETCH_BYTES_MIN = 64 << 10;

    /** A partition as a response names it, with a topic's name or its id. */
    private record Key(Object topic, int partition) {}

    private PartitionRequests() {}

    static String subject(SourcePartition partition) {
        return "partition " + partition.name();
    }

    static Request<?, Fetched> fetch(Fetch fetch, int poolBytes) {
        List<Fetch.Position> positions = List.copyOf(fetch.positions());
        long overhead = FETCH_BYTES_PER_PARTITION;
        boolean hasIds = true;
        for (Fetch.Position position : positions) {
            overhead += FETCH_BYTES_PER_PARTITION + position.partition().topic().length();
            overhead += fetch.wantsArrivals() ? Arrivals.BYTES_MAX : 0;
            hasIds &= position.partition().topicId() != null;
        }
        // X25: two responses fit the pool, so that one can arrive while the other is being appended.
        int maxBytes = (int) Math.min(fetch.maxBytes(), Math.max(FETCH_BYTES_MIN, poolBytes / 2 - overhead));
        var body = new FetchRequestData()
                .setMaxWaitMs(fetch.maxWaitMillis())
                .setMinBytes(1)
                .setMaxBytes(maxBytes)
                .setIsolationLevel(isolation(fetch.readCommitted()))
                .setTopics(fetchTopics(positions));
        if (fetch.wantsArrivals()) {
            body.unknownTaggedFields().add(new RawTaggedField(Arrivals.KAFKA_TAG, new byte[0]));
        }
        return new Request<>(
                hasIds ? FETCH : FETCH.versions(FETCH.oldest(), FETCH_BY_ID - 1),
                body,
                response -> Failures.unless(
                        response.data().errorCode(),
                        "READ",
                        "the fetched topics",
                        () -> fetched(positions, fetch.readCommitted(), response)),
                ABORTED_FIELDS_MAX + FETCH_FIELDS_PER_PARTITION * positions.size(),
                fetch.maxWaitMillis());
    }

    /** Only adjacent partitions share a topic entry, because the order decides which of them get records. */
    private static List<FetchTopic> fetchTopics(List<Fetch.Position> positions) {
        var topics = new ArrayList<FetchTopic>();
        FetchTopic topic = null;
        for (Fetch.Position position : positions) {
            SourcePartition partition = position.partition();
            if (topic == null || !topic.topic().equals(partition.topic())) {
                topic = new FetchTopic().setTopic(partition.topic()).setTopicId(kafkaId(partition));
                topics.add(topic);
            }
            topic.partitions()
                    .add(new FetchPartition()
                            .setPartition(partition.partition())
                            .setCurrentLeaderEpoch(partition.leaderEpoch()) // X5
                            .setFetchOffset(position.offset())
                            .setPartitionMaxBytes(position.maxBytes()));
        }
        return topics;
    }

    private static Answer<Fetched> fetched(
            List<Fetch.Position> positions, boolean readCommitted, Request.Response<FetchResponseData> response) {
        boolean byId = response.version() >= FETCH_BY_ID;
        Map<Key, PartitionData> found = new HashMap<>();
        for (var topic : response.data().responses()) {
            topic.partitions()
                    .forEach(data ->
                            found.put(new Key(byId ? topic.topicId() : topic.topic(), data.partitionIndex()), data));
        }
        var partitions = new ArrayList<Answer<Fetched.Partition>>(positions.size());
        for (Fetch.Position position : positions) {
            SourcePartition partition = position.partition();
            PartitionData data =
                    found.get(new Key(byId ? kafkaId(partition) : partition.topic(), partition.partition()));
            if (data != null) {
                partitions.add(
                        data.errorCode() == 0
                                ? partition(partition, data, readCommitted)
                                : Failures.of(data.errorCode(), "READ", subject(partition)));
            } else if (response.data().throttleTimeMs() > 0) {
                // A broker answers a fetch that exceeds a quota with no partitions at all.
                partitions.add(Answer.failed(
                        Reason.THROTTLED,
                        "a quota of the source delays the link by "
                                + response.data().throttleTimeMs() + " ms"));
            } else {
                partitions.add(Failures.omitted(subject(partition)));
            }
        }
        return Answer.of(new Fetched(partitions, response.connection(), response.release()));
    }

    private static Answer<Fetched.Partition> partition(
            SourcePartition partition, PartitionData data, boolean readCommitted) {
        if (data.highWatermark() < 0) {
            return Failures.omitted("the high watermark of " + subject(partition));
        }
        ByteBuffer records = data.records() instanceof MemoryRecords memory ? memory.buffer() : ByteBuffer.allocate(0);
        List<Fetched.Aborted> aborted = !readCommitted || data.abortedTransactions() == null
                ? List.of()
                : data.abortedTransactions().stream()
                        .map(each -> new Fetched.Aborted(each.producerId(), each.firstOffset()))
                        .toList();
        return Answer.of(new Fetched.Partition(
                data.highWatermark(),
                Math.max(data.lastStableOffset(), -1),
                Math.max(data.logStartOffset(), -1),
                records,
                aborted,
                data.unknownTaggedFields().stream()
                        .filter(field -> field.tag() == Arrivals.KAFKA_TAG)
                        .map(field -> Arrivals.decode(field.data()))
                        .findFirst()
                        .orElse(null)));
    }

    static Request<?, Map<SourcePartition, Answer<Long>>> listOffsets(
            List<SourcePartition> partitions, OffsetKind kind) {
        long timestamp = switch (kind) {
            case LOG_START -> ListOffsetsRequest.EARLIEST_TIMESTAMP;
            case LOCAL_START -> ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP;
            case HIGH_WATERMARK, LAST_STABLE -> ListOffsetsRequest.LATEST_TIMESTAMP;
        };
        var body = new ListOffsetsRequestData()
                .setReplicaId(CONSUMER_REPLICA_ID)
                .setIsolationLevel(isolation(kind == OffsetKind.LAST_STABLE));
        byTopic(partitions)
                .forEach((topic, ofTopic) -> body.topics()
                        .add(new ListOffsetsTopic()
                                .setName(topic)
                                .setPartitions(ofTopic.stream()
                                        .map(partition -> new ListOffsetsPartition()
                                                .setPartitionIndex(partition.partition())
                                                .setCurrentLeaderEpoch(partition.leaderEpoch())
                                                .setTimestamp(timestamp))
                                        .toList())));
        return Request.of(kind == OffsetKind.LOCAL_START ? LIST_LOCAL_STARTS : LIST_OFFSETS, body, response -> {
            Map<Key, Function<String, Answer<Long>>> found = new HashMap<>();
            for (var topic : response.topics()) {
                for (var data : topic.partitions()) {
                    found.put(
                            new Key(topic.name(), data.partitionIndex()),
                            subject -> Failures.unless(
                                    data.errorCode(),
                                    "DESCRIBE",
                                    subject,
                                    () -> data.offset() < 0
                                            ? Failures.omitted("the offset of " + subject)
                                            : Answer.of(data.offset())));
                }
            }
            return match(partitions, found);
        });
    }

    static Request<?, Map<SourcePartition, Answer<List<OpenTransaction>>>> openTransactions(
            List<SourcePartition> partitions, Batches.Budget budget) {
        var body = new DescribeProducersRequestData();
        byTopic(partitions)
                .forEach((topic, ofTopic) -> body.topics()
                        .add(new DescribeProducersRequestData.TopicRequest()
                                .setName(topic)
                                .setPartitionIndexes(ofTopic.stream()
                                        .map(SourcePartition::partition)
                                        .toList())));
        return Request.of(DESCRIBE_PRODUCERS, body, response -> {
            Map<Key, Function<String, Answer<List<OpenTransaction>>>> found = new HashMap<>();
            for (var topic : response.topics()) {
                for (var data : topic.partitions()) {
                    var open = new ArrayList<OpenTransaction>();
                    for (var producer : data.activeProducers()) {
                        if (producer.currentTxnStartOffset() >= 0) {
                            budget.keep("");
                            open.add(new OpenTransaction(
                                    producer.producerId(), producer.currentTxnStartOffset(), producer.lastTimestamp()));
                        }
                    }
                    found.put(
                            new Key(topic.name(), data.partitionIndex()),
                            subject -> Failures.unless(data.errorCode(), "READ", subject, () -> Answer.of(open)));
                }
            }
            return match(partitions, found);
        });
    }

    static Request<?, Map<SourcePartition, Answer<Long>>> sizes(List<SourcePartition> partitions) {
        var body = new DescribeLogDirsRequestData();
        byTopic(partitions)
                .forEach((topic, ofTopic) -> body.topics()
                        .add(new DescribeLogDirsRequestData.DescribableLogDirTopic()
                                .setTopic(topic)
                                .setPartitions(ofTopic.stream()
                                        .map(SourcePartition::partition)
                                        .toList())));
        return Request.of(
                DESCRIBE_LOG_DIRS,
                body,
                response -> Failures.unless(response.errorCode(), "DESCRIBE", "the cluster", () -> {
                    Map<Key, Function<String, Answer<Long>>> found = new HashMap<>();
                    response.results().stream()
                            .flatMap(directory -> directory.topics().stream())
                            .forEach(topic -> topic.partitions().stream()
                                    .filter(data -> !data.isFutureKey())
                                    .forEach(data -> found.put(
                                            new Key(topic.name(), data.partitionIndex()),
                                            subject -> Answer.of(Math.max(0, data.partitionSize())))));
                    return match(partitions, found);
                }));
    }

    /** @param found makes each partition's answer from the words that name the partition */
    private static <V> Answer<Map<SourcePartition, Answer<V>>> match(
            List<SourcePartition> partitions, Map<Key, Function<String, Answer<V>>> found) {
        return Answer.of(Batches.each(
                partitions,
                partition -> found.getOrDefault(new Key(partition.topic(), partition.partition()), Failures::omitted)
                        .apply(subject(partition))));
    }

    private static Map<String, List<SourcePartition>> byTopic(List<SourcePartition> partitions) {
        return partitions.stream()
                .collect(Collectors.groupingBy(SourcePartition::topic, LinkedHashMap::new, Collectors.toList()));
    }

    private static byte isolation(boolean readCommitted) {
        return (readCommitted ? IsolationLevel.READ_COMMITTED : IsolationLevel.READ_UNCOMMITTED).id();
    }

    private static Uuid kafkaId(SourcePartition partition) {
        UUID id = partition.topicId();
        return id == null ? Uuid.ZERO_UUID : new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }
}
