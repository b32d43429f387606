// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartitionCollection;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopicCollection;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartitionCollection;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopicCollection;
import org.apache.kafka.common.message.ShareFetchRequestData.ForgottenTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ShareAcknowledgeRequest;
import org.apache.kafka.common.requests.ShareFetchRequest;
import org.jspecify.annotations.Nullable;

/**
 * Parses versions 1 and 2 of ShareFetch and ShareAcknowledge. Kafka's own parser puts topics and partitions into hash tables that grow with their
 * last element, which takes quadratic time for consecutive keys, and minutes for 10,000 keys that collide. <i>Confined to one request.</i>
 */
public final class ShareRequestParser {
    /** The most partitions of a request or a session, and the most topics of a request. A node cannot have more partitions of queues open. */
    public static final int PARTITIONS_MAX = 10_000;

    /** The request has too many topics or partitions. */
    static final class TooLarge extends InvalidRequestException {
        private static final long serialVersionUID = 1;

        TooLarge(long count, String items) {
            super("the request names at least " + count + " " + items + ", but the limit is " + PARTITIONS_MAX
                    + "; subscribe to fewer topics, or add nodes");
        }
    }

    private final Readable in;
    private final short version;
    private int topics;
    private int partitions;

    private ShareRequestParser(Readable in, short version) {
        this.in = in;
        this.version = version;
    }

    /** Returns the size for which to create one of Kafka's keyed collections, so that it does not grow with this many elements. */
    public static int roomFor(int elements) {
        return elements + 2;
    }

    static boolean parses(ApiKeys key) {
        return key == ApiKeys.SHARE_FETCH || key == ApiKeys.SHARE_ACKNOWLEDGE;
    }

    /** @throws TooLarge before it reads the topics or partitions above the limit */
    static AbstractRequest parse(ApiKeys key, short version, Readable in) {
        ShareRequestParser parser = new ShareRequestParser(in, version);
        return key == ApiKeys.SHARE_FETCH
                ? new ShareFetchRequest(parser.fetch(), version)
                : new ShareAcknowledgeRequest(parser.acknowledge(), version);
    }

    /** Returns a request that stands for one that was not parsed, and builds its error response. */
    static AbstractRequest empty(ApiKeys key, short version) {
        return key == ApiKeys.SHARE_FETCH
                ? new ShareFetchRequest(new ShareFetchRequestData(), version)
                : new ShareAcknowledgeRequest(new ShareAcknowledgeRequestData(), version);
    }

    private ShareFetchRequestData fetch() {
        ShareFetchRequestData request = new ShareFetchRequestData()
                .setGroupId(text())
                .setMemberId(text())
                .setShareSessionEpoch(in.readInt())
                .setMaxWaitMs(in.readInt())
                .setMinBytes(in.readInt())
                .setMaxBytes(in.readInt())
                .setMaxRecords(in.readInt())
                .setBatchSize(in.readInt());
        if (version >= 2) {
            request.setShareAcquireMode(in.readByte()).setIsRenewAck(in.readByte() != 0);
        }
        int topicCount = topicCount();
        request.setTopics(new FetchTopicCollection(roomFor(topicCount)));
        for (int t = 0; t < topicCount; t++) {
            FetchTopic topic = new FetchTopic().setTopicId(in.readUuid());
            int count = partitionCount();
            topic.setPartitions(new FetchPartitionCollection(roomFor(count)));
            for (int p = 0; p < count; p++) {
                topic.partitions().add(new FetchPartition(in, version));
            }
            skipTaggedFields();
            request.topics().add(topic);
        }
        for (int left = topicCount(); left > 0; left--) {
            ForgottenTopic topic = new ForgottenTopic().setTopicId(in.readUuid());
            for (int count = partitionCount(); count > 0; count--) {
                topic.partitions().add(in.readInt());
            }
            skipTaggedFields();
            request.forgottenTopicsData().add(topic);
        }
        skipTaggedFields();
        return request;
    }

    private ShareAcknowledgeRequestData acknowledge() {
        ShareAcknowledgeRequestData request = new ShareAcknowledgeRequestData()
                .setGroupId(text())
                .setMemberId(text())
                .setShareSessionEpoch(in.readInt())
                .setIsRenewAck(version >= 2 && in.readByte() != 0);
        int topicCount = topicCount();
        request.setTopics(new AcknowledgeTopicCollection(roomFor(topicCount)));
        for (int t = 0; t < topicCount; t++) {
            AcknowledgeTopic topic = new AcknowledgeTopic().setTopicId(in.readUuid());
            int count = partitionCount();
            topic.setPartitions(new AcknowledgePartitionCollection(roomFor(count)));
            for (int p = 0; p < count; p++) {
                topic.partitions().add(new AcknowledgePartition(in, version));
            }
            skipTaggedFields();
            request.topics().add(topic);
        }
        skipTaggedFields();
        return request;
    }

    private int topicCount() {
        int count = arrayLength(topics, "topics");
        topics += count;
        return count;
    }

    private int partitionCount() {
        int count = arrayLength(partitions, "partitions");
        partitions += count;
        return count;
    }

    private int arrayLength(int earlier, String items) {
        long length = Integer.toUnsignedLong(in.readUnsignedVarint()) - 1;
        if (length < 0) {
            throw new IllegalArgumentException("an array of " + items + " is null");
        }
        if (earlier + length > PARTITIONS_MAX) {
            throw new TooLarge(earlier + length, items);
        }
        return (int) length;
    }

    private @Nullable String text() {
        int length = in.readUnsignedVarint() - 1;
        return length < 0 ? null : in.readString(length);
    }

    /** Skips all tagged fields, because versions 1 and 2 define none. */
    private void skipTaggedFields() {
        for (int left = in.readUnsignedVarint(); left > 0; left--) {
            in.readUnsignedVarint();
            in.readArray(in.readUnsignedVarint());
        }
    }
}
