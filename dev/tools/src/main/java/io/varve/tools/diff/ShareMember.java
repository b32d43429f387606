// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** A member of a share group with its own connections, which reads partition 0 of one topic and counts its session's epochs. */
final class ShareMember implements AutoCloseable {
    static final int GAP = 0;
    static final int ACCEPT = 1;
    static final int RELEASE = 2;
    static final int REJECT = 3;
    static final int RENEW = 4;
    static final String NOTHING = "NONE []";

    private static final int TRIES = 200;

    /** One acknowledgement batch, with one type for all offsets or one for each. */
    record Batch(long first, long last, List<Byte> types) {}

    final String group;
    final String topic;
    final Uuid topicId;
    final String id = Uuid.randomUuid().toString();
    int memberEpoch;
    int sessionEpoch;
    int version = 2;

    private final Wire wire;
    private final String leader;

    ShareMember(String servers, String group, String topic) throws Exception {
        this.wire = new Wire(servers);
        this.group = group;
        this.topic = topic;
        this.leader = wire.leader(topic);
        this.topicId = wire.id(topic);
    }

    static Batch batch(long first, long last, int... types) {
        return new Batch(
                first, last, Arrays.stream(types).mapToObj(type -> (byte) type).toList());
    }

    ShareGroupHeartbeatRequestData heartbeat() {
        return new ShareGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(id)
                .setMemberEpoch(memberEpoch)
                .setSubscribedTopicNames(memberEpoch == 0 ? List.of(topic) : null);
    }

    /** Returns when the partition is assigned, because Kafka has no state for it before. */
    ShareMember join() throws Exception {
        String coordinator = wire.coordinator(group);
        for (int i = 0; i < TRIES; i++) {
            var response = (ShareGroupHeartbeatResponseData) wire.data(coordinator, 1, heartbeat());
            if (response.errorCode() == 0) {
                memberEpoch = response.memberEpoch();
                if (response.assignment() != null
                        && !response.assignment().topicPartitions().isEmpty()) {
                    return this;
                }
            }
            TimeUnit.MILLISECONDS.sleep(100);
        }
        throw new TimeoutException("no assignment in " + group);
    }

    void leave() throws Exception {
        wire.data(wire.coordinator(group), 1, heartbeat().setMemberEpoch(-1).setSubscribedTopicNames(null));
    }

    /** The session's next ShareFetch, which names the partition. */
    ShareFetchRequestData fetch(Batch... batches) {
        return fetch(topicId, 0, batches);
    }

    ShareFetchRequestData fetch(Uuid wantedTopic, int wantedPartition, Batch... batches) {
        FetchPartition partition = new FetchPartition().setPartitionIndex(wantedPartition);
        for (Batch batch : batches) {
            partition
                    .acknowledgementBatches()
                    .add(new ShareFetchRequestData.AcknowledgementBatch()
                            .setFirstOffset(batch.first())
                            .setLastOffset(batch.last())
                            .setAcknowledgeTypes(batch.types()));
        }
        FetchTopic named = new FetchTopic().setTopicId(wantedTopic);
        named.partitions().add(partition);
        ShareFetchRequestData request = unchanged();
        request.topics().add(named);
        return request;
    }

    /** The session's next ShareFetch, which names no partition. */
    ShareFetchRequestData unchanged() {
        return new ShareFetchRequestData()
                .setGroupId(group)
                .setMemberId(id)
                .setShareSessionEpoch(sessionEpoch)
                .setMaxWaitMs(300)
                .setMinBytes(1)
                .setMaxBytes(1 << 20)
                .setMaxRecords(500)
                .setBatchSize(500);
    }

    ShareAcknowledgeRequestData acknowledgement(Batch... batches) {
        return acknowledgement(topicId, 0, batches);
    }

    ShareAcknowledgeRequestData acknowledgement(Uuid wantedTopic, int wantedPartition, Batch... batches) {
        AcknowledgePartition partition = new AcknowledgePartition().setPartitionIndex(wantedPartition);
        for (Batch batch : batches) {
            partition
                    .acknowledgementBatches()
                    .add(new ShareAcknowledgeRequestData.AcknowledgementBatch()
                            .setFirstOffset(batch.first())
                            .setLastOffset(batch.last())
                            .setAcknowledgeTypes(batch.types()));
        }
        AcknowledgeTopic named = new AcknowledgeTopic().setTopicId(wantedTopic);
        named.partitions().add(partition);
        ShareAcknowledgeRequestData request = new ShareAcknowledgeRequestData()
                .setGroupId(group)
                .setMemberId(id)
                .setShareSessionEpoch(sessionEpoch);
        request.topics().add(named);
        return request;
    }

    /** Returns the error of the response, and of each partition its errors and acquired records, if it has any. */
    String ask(ShareFetchRequestData request) throws Exception {
        var response = (ShareFetchResponseData) wire.data(leader, version, request);
        advance(response.errorCode(), request.shareSessionEpoch());
        List<String> partitions = new ArrayList<>();
        response.responses()
                .forEach(named -> named.partitions().forEach(partition -> {
                    String text = (partition.errorCode() == 0 ? "" : " fetch " + Errors.forCode(partition.errorCode()))
                            + (partition.acknowledgeErrorCode() == 0
                                    ? ""
                                    : " acknowledge " + Errors.forCode(partition.acknowledgeErrorCode()))
                            + ranges(partition.acquiredRecords())
                            + (partition.acquiredRecords().isEmpty()
                                    ? ""
                                    : " for " + response.acquisitionLockTimeoutMs() + " ms");
                    if (!text.isEmpty()) {
                        partitions.add(partition.partitionIndex() + ":" + text);
                    }
                }));
        return Errors.forCode(response.errorCode()) + " " + partitions;
    }

    String ask(ShareAcknowledgeRequestData request) throws Exception {
        var response = (ShareAcknowledgeResponseData) wire.data(leader, version, request);
        advance(response.errorCode(), request.shareSessionEpoch());
        List<String> partitions = new ArrayList<>();
        response.responses()
                .forEach(named -> named.partitions()
                        .forEach(partition -> partitions.add(
                                partition.partitionIndex() + ": " + Errors.forCode(partition.errorCode()))));
        return Errors.forCode(response.errorCode()) + " " + partitions;
    }

    String acknowledge(Batch... batches) throws Exception {
        return ask(acknowledgement(batches));
    }

    /** Fetches until there are records: the first responses may be empty while the state loads. */
    String take() throws Exception {
        return take(fetch());
    }

    String take(ShareFetchRequestData request) throws Exception {
        String said = NOTHING;
        for (int i = 0; i < 20 && said.equals(NOTHING); i++) {
            said = ask(request.setShareSessionEpoch(sessionEpoch));
        }
        return said;
    }

    private void advance(short error, int epoch) {
        if (error == 0) {
            sessionEpoch = epoch + 1;
        }
    }

    /** How a run of records with one delivery count is split into ranges means nothing to a client. */
    private static String ranges(List<AcquiredRecords> ranges) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < ranges.size(); i++) {
            AcquiredRecords first = ranges.get(i);
            while (i + 1 < ranges.size()
                    && ranges.get(i + 1).firstOffset() == ranges.get(i).lastOffset() + 1
                    && ranges.get(i + 1).deliveryCount() == first.deliveryCount()) {
                i++;
            }
            text.append(
                    " %d..%d#%d".formatted(first.firstOffset(), ranges.get(i).lastOffset(), first.deliveryCount()));
        }
        return text.toString();
    }

    /** Closes the connections without ending the session or leaving the group. */
    @Override
    public void close() throws java.io.IOException {
        wire.close();
    }
}
