// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.netty.buffer.Unpooled;
import io.varve.client.internal.producer.TopicView;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.node.registration.ProducerIdBlocks;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchCheck;
import io.varve.record.BatchKeys;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendCompletion;
import io.varve.replication.AppendResult;
import io.varve.replication.CoordinatorCheck;
import io.varve.replication.Delivery;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.PartitionReader;
import io.varve.replication.PartitionStatus;
import io.varve.replication.ReadIsolation;
import io.varve.replication.ReadListener;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import io.varve.simulation.check.BatchId;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.ClientRequest;
import io.varve.simulation.client.NodeErrors;
import io.varve.simulation.client.NodeFront;
import io.varve.simulation.client.SimKeys;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What a simulated node does for clients. */
final class FrontDoor implements NodeFront {
    private static final int MAX_BATCH_BYTES = 16 << 10;

    private final NodeServices node;
    private final NodeReplicas replicas;
    private final Supplier<MetadataImage> image;
    private final ProducerIdBlocks producerIds;
    private final Administration administration;

    /** Where administrators' requests go. */
    interface Administration {
        void administer(ClientRequest.Administer request, Reply reply);
    }

    FrontDoor(
            NodeServices node,
            NodeReplicas replicas,
            Supplier<MetadataImage> image,
            ProducerIdBlocks producerIds,
            Administration administration) {
        this.node = node;
        this.replicas = replicas;
        this.image = image;
        this.producerIds = producerIds;
        this.administration = administration;
    }

    ProducerIdBlocks producerIds() {
        return producerIds;
    }

    @Override
    public void produce(ClientRequest.Produce request, Reply reply) {
        produce(request, null, Append.ANY_OFFSET, reply);
    }

    void produce(ClientRequest.Produce request, @Nullable CoordinatorCheck admission, long expectedEnd, Reply reply) {
        ByteBuffer bytes = request.batch();
        BatchCheck check = BatchCheck.checkProduced(bytes, bytes.position(), bytes.remaining(), MAX_BATCH_BYTES);
        if (!check.isValid()) {
            reply.answer(NodeErrors.refused(check));
            return;
        }
        LogId id = new LogId(request.topicId(), request.partition());
        HostedReplica replica = replicas.find(id);
        if (replica == null) {
            reply.answer(missing(id));
            return;
        }
        long batchId = BatchId.of(bytes, bytes.position());
        Chunk chunk = Chunk.of(Unpooled.wrappedBuffer(bytes));
        long deadline = node.loop().nowNanos() + request.timeoutNanos();
        Partition partition = replica.partition();
        // A delayed attempt of a refused conditional batch looks like a duplicate of the batch that reused its sequence
        // (T28). Its producer no
        // longer listens, so only the answers that arrive are checked.
        BatchKeys keys = SimKeys.of(bytes, batchId);
        boolean isChecked = expectedEnd == Append.ANY_OFFSET
                && (keys == null || keys.conditions().isEmpty());
        AppendCompletion completion = result -> {
            if (result instanceof AppendResult.Appended appended && node.isAlive() && isChecked) {
                // Refused in any other epoch; of one that named none nobody can say more than this.
                int epoch = request.leaderEpoch() == Append.ANY_EPOCH
                        ? replica.replica().leaderEpoch()
                        : request.leaderEpoch();
                node.events().answered(node.nodeId(), id, epoch, request.acks(), batchId, appended.baseOffset());
            }
            if (request.acks() != AckLevel.NONE || !(result instanceof AppendResult.Appended)) {
                reply.answer(NodeErrors.of(result));
            }
        };
        partition.append(new Append(
                chunk,
                request.acks(),
                request.leaderEpoch(),
                deadline,
                completion,
                false,
                admission,
                expectedEnd,
                keys));
    }

    private ClientAnswer missing(LogId id) {
        return image.get().partition(id.topicId(), id.partition()).isPresent()
                ? NodeErrors.refused(RejectReason.NOT_LEADER_OR_FOLLOWER, "not here")
                : NodeErrors.refused(ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION, "unknown here");
    }

    @Override
    public void fetch(ClientRequest.Fetch request, Reply reply) {
        fetch(request, ReadIsolation.UNCOMMITTED, reply);
    }

    void fetch(ClientRequest.Fetch request, ReadIsolation isolation, Reply reply) {
        LogId id = new LogId(request.topicId(), request.partition());
        HostedReplica replica = replicas.find(id);
        if (replica == null) {
            reply.answer(missing(id));
        } else {
            new OneRead(replica.partition(), request, reply)
                    .begin(new ReadRequest(
                            request.offset(),
                            request.lastReadEpoch(),
                            request.leaderEpoch(),
                            request.maxBytes(),
                            request.maxBytes(),
                            isolation,
                            request.nearestNode() == node.nodeId()));
        }
    }

    /** The first answer of a reader, who ends with it. */
    private static final class OneRead implements ReadListener {
        private final Partition partition;
        private final long offset;
        private final int nearestNode;
        private final Reply reply;
        private @Nullable PartitionReader reader;
        private boolean readsCommitted;

        OneRead(Partition partition, ClientRequest.Fetch fetch, Reply reply) {
            this.partition = partition;
            this.offset = fetch.offset();
            this.nearestNode = fetch.nearestNode();
            this.reply = reply;
        }

        void begin(ReadRequest request) {
            readsCommitted = request.isolation() == ReadIsolation.COMMITTED;
            reader = partition.read(request, this);
        }

        private void answer(ClientAnswer answer) {
            PartitionReader open = reader;
            if (open != null) {
                reader = null;
                open.close();
                reply.answer(answer);
            }
        }

        @Override
        public void onDelivery(Delivery delivery) {
            ByteBuffer batches = ByteBuffer.allocate(delivery.sizeBytes());
            delivery.batches().readBytes(batches);
            delivery.batches().release();
            answer(
                    readsCommitted
                            ? new ClientAnswer.CommittedRecords(
                                    batches.flip(),
                                    delivery.aborted(),
                                    delivery.lastStableOffset(),
                                    delivery.leaderEpoch())
                            : new ClientAnswer.Records(
                                    batches.flip(),
                                    delivery.highWatermark(),
                                    delivery.logStartOffset(),
                                    delivery.leaderEpoch()));
        }

        @Override
        public int redirect(long from, IntPredicate canServe) {
            if (!canServe.test(nearestNode)) {
                return 0;
            }
            answer(new ClientAnswer.Redirected());
            return nearestNode;
        }

        @Override
        public void onTruncated(long endOffset, int previousEpoch, String message) {
            answer(new ClientAnswer.Diverged(endOffset, partition.status().leaderEpoch()));
        }

        @Override
        public void onEnd(RejectReason reason, String message) {
            PartitionStatus now = partition.status();
            boolean early = reason == RejectReason.OFFSET_OUT_OF_RANGE
                    && offset < now.positions().logStartOffset();
            answer(
                    early
                            ? new ClientAnswer.TooEarly(now.positions().logStartOffset(), now.leaderEpoch())
                            : NodeErrors.refused(reason, message));
        }
    }

    @Override
    public void latest(ClientRequest.Latest request, Reply reply) {
        end(new LogId(request.topicId(), request.partition()), ReadIsolation.UNCOMMITTED, reply);
    }

    void end(LogId id, ReadIsolation isolation, Reply reply) {
        HostedReplica replica = replicas.find(id);
        if (replica == null) {
            reply.answer(missing(id));
            return;
        }
        var unused = replica.partition().end(isolation).thenAccept(end -> {
            if (end instanceof OffsetAnswer.Found found && node.isAlive()) {
                if (isolation == ReadIsolation.COMMITTED) {
                    node.events().transactions().stableServed(id, found.leaderEpoch(), found.offset());
                } else {
                    node.events().latestServed(node.nodeId(), id, found.leaderEpoch(), found.offset());
                }
                reply.answer(new ClientAnswer.LatestOffset(found.offset(), found.leaderEpoch()));
            } else if (end instanceof OffsetAnswer.Refused refused) {
                reply.answer(NodeErrors.refused(refused.reason(), refused.message()));
            }
        });
    }

    @Override
    public void metadata(ClientRequest.Metadata request, Reply reply) {
        Optional<TopicImage> topic = image.get().topic(request.topic());
        if (topic.isEmpty()) {
            reply.answer(new ClientAnswer.Metadata(new TopicView(
                    request.topic(),
                    null,
                    NodeErrors.details(
                            ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                            "unknown here",
                            io.varve.proto.v1.Outcome.OUTCOME_NOT_APPLIED),
                    List.of(),
                    MAX_BATCH_BYTES)));
            return;
        }
        List<TopicView.Leader> leaders = topic.get().partitions().stream()
                .map(p -> new TopicView.Leader(p.leader(), p.leaderEpoch()))
                .toList();
        int maxBytes = (int) TopicConfigCatalog.number(topic.get(), TopicConfigCatalog.MAX_MESSAGE_BYTES);
        reply.answer(new ClientAnswer.Metadata(
                new TopicView(request.topic(), topic.get().id(), null, leaders, maxBytes)));
    }

    @Override
    public void allocateProducerId(Reply reply) {
        var unused = producerIds
                .next()
                .whenComplete((id, failure) ->
                        reply.answer(failure == null ? new ClientAnswer.ProducerId(id) : NodeErrors.failed(failure)));
    }

    @Override
    public void administer(ClientRequest.Administer request, Reply reply) {
        administration.administer(request, reply);
    }
}
