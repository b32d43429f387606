// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.data.DataPlane;
import io.varve.broker.data.ReadSession;
import io.varve.broker.data.TopicAccess;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.StoredQueuePartition;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.Resource;
import io.varve.queue.core.QueuePartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Finds the originals of dead letters whose topic has got another id through a restore or a link (Q13). A name or an id proves nothing, because other
 * records may have taken the offsets, so each original is read. <i>Thread-safe.</i>
 *
 * @param stored the state of the queue
 */
record CopiedOriginals(QueueCluster cluster, DataPlane data, Caller caller, List<StoredQueuePartition> stored) {
    private static final Set<ErrorReason> GONE =
            Set.of(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE, ErrorReason.ERROR_REASON_CORRUPT_MESSAGE);

    /** Whether only a read shows if the original exists: its topic's id is unknown, or compaction may have removed it. */
    boolean isUncertain(StoredDeadLetter letter) {
        return cluster.image()
                .topic(letter.original().topicId())
                .map(TopicConfigCatalog::isCompacted)
                .orElse(true);
    }

    /** Returns the same letters, with the local topic's id in those whose original was found, and no id in the others. It holds one original at a time. */
    CompletableFuture<List<StoredDeadLetter>> resolve(List<StoredDeadLetter> letters) {
        List<StoredDeadLetter> resolved = new ArrayList<>();
        return Futures.inOrder(
                        letters,
                        letter -> (isUncertain(letter) ? find(letter) : CompletableFuture.completedFuture(letter))
                                .thenAccept(resolved::add))
                .thenApply(all -> resolved);
    }

    private CompletableFuture<StoredDeadLetter> find(StoredDeadLetter letter) {
        QueuePartition old = letter.original();
        List<TopicImage> topics = cluster.topics(stored);
        Optional<TopicImage> copy = cluster.image()
                .topic(old.topicId())
                .or(() -> topics.stream()
                        .filter(one -> isCopyOf(one, old.topicId()))
                        .findFirst());
        TopicImage topic = copy.or(() -> topics.stream()
                        .filter(one -> letter.hasCopy() && one.name().equals(letter.originalTopic()))
                        .findFirst())
                .orElse(null);
        if (topic == null || topic.partition(old.partition()).isEmpty()) {
            return CompletableFuture.completedFuture(letter);
        }
        caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic.name()); // Q22
        var local = new QueuePartition(old.queue(), topic.id(), old.partition());
        var request = ReadRequest.newBuilder()
                .setTopic(topic.name())
                .setPartition(old.partition())
                .setOffset(letter.originalOffset())
                .setMaxRecords(1)
                .setMaxBytes(1);
        ReadSession session = data.reads(Caller.cluster(), (why, othersWait) -> {});
        return session.read(request.build())
                .orTimeout(caller.timeLeft().toNanos(), TimeUnit.NANOSECONDS)
                .handle((read, failure) -> {
                    session.close();
                    if (failure != null
                            && !GONE.contains(BrokerException.errorOf(failure).getReason())) {
                        throw new BrokerException(BrokerException.errorOf(failure));
                    }
                    return failure == null && read.getRecordsList().stream().anyMatch(letter::describes)
                            ? new StoredDeadLetter(letter.record(), local, letter.originalOffset())
                            : new StoredDeadLetter(
                                    letter.record(),
                                    new QueuePartition(old.queue(), TopicAccess.NO_ID, old.partition()),
                                    letter.originalOffset());
                });
    }

    private boolean isCopyOf(TopicImage topic, UUID oldId) {
        return topic.restore()
                        .filter(restore -> restore.source().topicId().equals(oldId))
                        .isPresent()
                || stored.stream()
                        .anyMatch(one -> one.getSourceTopicId().equals(Uuids.toBytes(oldId))
                                && one.getDescription().getTopicId().equals(Uuids.toBytes(topic.id())));
    }
}
