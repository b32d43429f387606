// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ErrorReason;
import io.varve.replication.producer.PublisherIds;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * Everything that decides where one request of a publisher is stored and how its retries are recognized (ADR 24). It needs no signature: a forged
 * token reaches only the producer ids of its own principal, and only the topic that the request names. <i>Immutable.</i>
 *
 * @param publisher a random identity
 * @param request counts the publisher's requests from 0
 * @param partitions the number of partitions by which keys are routed
 * @param keylessPartition where the records without a key go
 */
record PublishToken(UUID publisher, long request, UUID topicId, int partitions, int keylessPartition) {
    private static final byte VERSION = 1;
    private static final int SIZE_BYTES = 1 + 5 * Long.BYTES + 2 * Integer.BYTES;

    /** A producer id has this many epochs, after which the publisher continues under another id. */
    private static final int EPOCHS = Short.MAX_VALUE + 1;

    static PublishToken first(UUID publisher, TopicImage topic) {
        return new PublishToken(publisher, -1, topic.id(), 1, publisher.hashCode() >>> 1).next(topic);
    }

    /** Returns the token of the following request, which uses the partitions that were added meanwhile. */
    PublishToken next(TopicImage topic) {
        int count = Math.max(partitions, topic.partitions().size());
        int keyless = (keylessPartition % count + 1) % count;
        for (int left = topic.partitions().size(); left > 0 && !hasLeader(topic, keyless); left--) {
            keyless = (keyless + 1) % count;
        }
        return new PublishToken(publisher, request + 1, topicId, count, keyless);
    }

    private static boolean hasLeader(TopicImage topic, int partition) {
        return topic.partition(partition).filter(known -> known.hasLeader()).isPresent();
    }

    /** P70. The hash is cryptographic, so that no principal can find a token with another's producer id. */
    long producerId(String principal) {
        return PublisherIds.idFor(Hashing.sha256()
                .newHasher()
                .putLong(publisher.getMostSignificantBits())
                .putLong(publisher.getLeastSignificantBits())
                .putLong(request / EPOCHS)
                .putString(principal, StandardCharsets.UTF_8)
                .hash()
                .asLong());
    }

    short producerEpoch() {
        return (short) (request % EPOCHS);
    }

    ByteString encode() {
        return ByteString.copyFrom(ByteBuffer.allocate(SIZE_BYTES)
                .put(VERSION)
                .putLong(publisher.getMostSignificantBits())
                .putLong(publisher.getLeastSignificantBits())
                .putLong(request)
                .putLong(topicId.getMostSignificantBits())
                .putLong(topicId.getLeastSignificantBits())
                .putInt(partitions)
                .putInt(keylessPartition)
                .array());
    }

    /** @throws BrokerException if the bytes are not a token */
    static PublishToken decode(ByteString bytes) {
        ByteBuffer in = bytes.asReadOnlyByteBuffer();
        if (in.remaining() == SIZE_BYTES && in.get() == VERSION) {
            PublishToken token = new PublishToken(
                    new UUID(in.getLong(), in.getLong()),
                    in.getLong(),
                    new UUID(in.getLong(), in.getLong()),
                    in.getInt(),
                    in.getInt());
            if (token.request >= 0 && token.keylessPartition >= 0 && token.keylessPartition < token.partitions) {
                return token;
            }
        }
        throw new BrokerException(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                bytes.isEmpty() ? "the request has no token" : "the request's token was not issued by a node",
                "pass the token of OpenPublisher in the first request, and then that of the previous response");
    }
}
