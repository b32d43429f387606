// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.kafka.fixture.TestConnection;
import io.varve.kafka.wire.Ids;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartitionCollection;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/** A share consumer's side of one session, which counts the epochs. <i>Confined to one thread.</i> */
final class TestMember {
    static final String GROUP = "mailers";
    static final Uuid TOPIC = Ids.kafka(TestDataPlane.TOPIC);
    static final byte ACCEPT = 1;
    static final byte RELEASE = 2;
    static final byte REJECT = 3;
    static final byte RENEW = 4;

    final TestConnection connection;
    final String id;
    short version = 2;
    int epoch;

    TestMember(TestConnection connection, String id) {
        this.connection = connection;
        this.id = id;
    }

    /** The next fetch, which waits for records and adds these partitions of the topic. */
    ShareFetchRequestData fetch(int... partitions) {
        ShareFetchRequestData request = new ShareFetchRequestData()
                .setGroupId(GROUP)
                .setMemberId(id)
                .setShareSessionEpoch(epoch)
                .setMaxWaitMs(20_000)
                .setMaxRecords(500);
        FetchTopic topic = new FetchTopic()
                .setTopicId(TOPIC)
                .setPartitions(new FetchPartitionCollection(2 * partitions.length + 2));
        for (int partition : partitions) {
            topic.partitions().add(new FetchPartition().setPartitionIndex(partition));
        }
        request.topics().add(topic);
        return request;
    }

    /** The next fetch, with an acknowledgement for partition 0. */
    ShareFetchRequestData fetchAfter(long first, long last, Byte... types) {
        ShareFetchRequestData request = fetch(0);
        request.topics()
                .find(TOPIC)
                .partitions()
                .find(0)
                .acknowledgementBatches()
                .add(new ShareFetchRequestData.AcknowledgementBatch()
                        .setFirstOffset(first)
                        .setLastOffset(last)
                        .setAcknowledgeTypes(List.of(types)));
        return request;
    }

    ShareAcknowledgeRequestData acknowledgement(long first, long last, Byte... types) {
        AcknowledgeTopic topic = new AcknowledgeTopic().setTopicId(TOPIC);
        topic.partitions()
                .add(new AcknowledgePartition()
                        .setAcknowledgementBatches(List.of(new ShareAcknowledgeRequestData.AcknowledgementBatch()
                                .setFirstOffset(first)
                                .setLastOffset(last)
                                .setAcknowledgeTypes(List.of(types)))));
        ShareAcknowledgeRequestData request = new ShareAcknowledgeRequestData()
                .setGroupId(GROUP)
                .setMemberId(id)
                .setShareSessionEpoch(epoch);
        request.topics().add(topic);
        return request;
    }

    ShareFetchResponseData ask(ShareFetchRequestData request) throws IOException {
        var response = (ShareFetchResponseData) connection.ask(version, request).data();
        epoch = response.errorCode() == 0 ? request.shareSessionEpoch() + 1 : epoch;
        return response;
    }

    ShareAcknowledgeResponseData ask(ShareAcknowledgeRequestData request) throws IOException {
        var response =
                (ShareAcknowledgeResponseData) connection.ask(version, request).data();
        epoch = response.errorCode() == 0 ? request.shareSessionEpoch() + 1 : epoch;
        return response;
    }

    Errors error(ShareFetchRequestData request) throws IOException {
        return Errors.forCode(ask(request).errorCode());
    }

    /** Returns the error of the response, or else that of partition 0. */
    Errors error(ShareAcknowledgeRequestData request) throws IOException {
        ShareAcknowledgeResponseData response = ask(request);
        return Errors.forCode(
                response.errorCode() != 0
                        ? response.errorCode()
                        : response.responses().find(TOPIC).partitions().get(0).errorCode());
    }

    Errors acknowledge(long first, long last, Byte... types) throws IOException {
        return error(acknowledgement(first, last, types));
    }

    /** Returns the acquired ranges, each as {@code first..last#deliveryCount}. */
    List<String> take(ShareFetchRequestData request) throws IOException {
        return ranges(ask(request));
    }

    static List<String> ranges(ShareFetchResponseData response) {
        return response.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .flatMap(partition -> partition.acquiredRecords().stream())
                .map(range -> range.firstOffset() + ".." + range.lastOffset() + "#" + range.deliveryCount())
                .toList();
    }

    /** Returns the one partition of a response. */
    static ShareFetchResponseData.PartitionData only(ShareFetchResponseData response) {
        return response.responses().iterator().next().partitions().get(0);
    }
}
