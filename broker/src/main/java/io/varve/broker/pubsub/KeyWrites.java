// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import com.google.protobuf.ByteString;
import io.varve.broker.data.KeySearch;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GetRequest;
import io.varve.proto.v1.Record;
import io.varve.proto.v1.RecordHeader;
import io.varve.record.KeyCondition;
import io.varve.record.Murmur2;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Writes a key's record under a condition (T31). A condition that does not hold gives KEY_CONFLICT. <i>Thread-safe</i>; no method blocks. */
public final class KeyWrites {
    private final PubSub node;

    public KeyWrites(PubSub node) {
        this.node = node;
    }

    /** Stores the record unless its key may have changed since this read position. */
    public CompletableFuture<Post.Result> ifUnchanged(Caller caller, String topic, Record record, String position) {
        return node.post(caller, topic).thenCompose(post -> {
            TopicImage image = withConditions(topic);
            // T39: a leader would store a position in another topic as plain data, and check nothing.
            if (!isPosition(position, image, record)) {
                throw conflict(topic, "the condition is not a read position of this key in this topic");
            }
            post.add(
                    record.toBuilder()
                            .addHeaders(RecordHeader.newBuilder()
                                    .setKey(KeyCondition.HEADER)
                                    .setValue(ByteString.copyFromUtf8(position)))
                            .build(),
                    null);
            return post.send().thenApply(result -> {
                if (reason(result) == ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE) {
                    throw conflict(topic, "the condition's position is beyond the end of the partition");
                }
                return result;
            });
        });
    }

    /** Stores the record only if its key has a value, or only if it has none. It needs the permission to read. */
    public CompletableFuture<Post.Result> ifExists(Caller caller, String topic, Record record, boolean mustExist) {
        return node.post(caller, topic).thenCompose(_ -> {
            withConditions(topic);
            return attempt(caller, topic, record, mustExist, new Retries(node.plane, caller));
        });
    }

    /** A leader's refusal can be false, and a sender would take it for the success of its earlier attempt. So only a read may refuse. */
    private CompletableFuture<Post.Result> attempt(
            Caller caller, String topic, Record record, boolean mustExist, Retries retries) {
        var get = GetRequest.newBuilder().setTopic(topic).setKey(record.getKey());
        return KeySearch.start(node.plane, caller, get.build())
                .thenCompose(found -> {
                    if (found.getRecord().hasValue() != mustExist) {
                        throw conflict(topic, mustExist ? "the key has no value" : "the key already has a value");
                    }
                    return ifUnchanged(caller, topic, record, found.getPosition());
                })
                .thenCompose(result -> {
                    if (reason(result) != ErrorReason.ERROR_REASON_KEY_CONFLICT) {
                        return CompletableFuture.completedFuture(result);
                    }
                    if (!retries.mayContinue()) {
                        throw new BrokerException(
                                ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT,
                                "topic " + topic + ": the key may have changed after each read",
                                "try again; if the error persists, look for an open transaction with varve transaction list");
                    }
                    return retries.pause()
                            .thenComposeAsync(
                                    _ -> attempt(caller, topic, record, mustExist, retries),
                                    node.plane.resources().calls());
                });
    }

    private TopicImage withConditions(String topic) {
        TopicImage image = node.plane.lookup().topic(topic);
        if (!TopicConfigCatalog.hasKeyConditions(image.configs())) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "the request has a condition, but topic " + topic + " does not have key.conditions=true",
                    "enable conditions with varve topic alter " + topic + " --set key.conditions=true");
        }
        return image;
    }

    private static boolean isPosition(String text, TopicImage topic, Record record) {
        try {
            KeyCondition position = KeyCondition.parse(text);
            return position.topic().equals(topic.name())
                    && position.topicId().equals(Uuids.toText(topic.id()))
                    && position.partition()
                            == Murmur2.partitionOf(
                                    record.getKey().toByteArray(),
                                    topic.partitions().size());
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private static @Nullable ErrorReason reason(Post.Result result) {
        return result.error() == null ? null : result.error().getReason();
    }

    private static BrokerException conflict(String topic, String problem) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_KEY_CONFLICT,
                "topic " + topic + ": " + problem,
                "read the key, and decide again");
    }
}
