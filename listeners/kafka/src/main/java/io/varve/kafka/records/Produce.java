// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import static org.apache.kafka.common.record.internal.Records.LOG_OVERHEAD;
import static org.apache.kafka.common.record.internal.Records.MAGIC_OFFSET;
import static org.apache.kafka.common.record.internal.Records.SIZE_OFFSET;

import io.netty.buffer.ByteBuf;
import io.varve.kafka.port.AppendOptions;
import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.port.Records;
import io.varve.kafka.records.Topics.Named;
import io.varve.kafka.records.UnacknowledgedBatches.Order;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.Operation;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.Partition;
import io.varve.replication.RejectReason;
import io.varve.transport.ProduceBatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponseCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.LegacyRecord;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** Takes batches to their partitions, and answers when all of a request have their result. *Thread-safe.* */
public final class Produce implements Handler<ProduceRequestData> {
    /**
     * The last version of KafkaJS and of kafka-go's {@code Conn}, which need two allowances. Their max timestamp can be plausible and still too low:
     * KafkaJS considers only the records that the application gave a timestamp, and kafka-go takes that of the last record. And KafkaJS can drop records
     * when it retries a request, so it must not be asked to retry.
     */
    private static final short LAST_LEGACY_VERSION = 7;

    // Positions in a batch's header.
    private static final int PRODUCER_ID_AT = 43;
    private static final int PRODUCER_EPOCH_AT = 51;
    private static final int BASE_SEQUENCE_AT = 53;

    /** Stands for the node's default timeout. */
    private static final int DEFAULT_TIMEOUT = 0;

    private final Records records;
    private final Topics topics;
    private final LeaderHints hints;
    private final UnacknowledgedBatches unacknowledged = new UnacknowledgedBatches();

    public Produce(KafkaNode node, String listener) {
        this.records = node.records();
        this.topics = new Topics(node);
        this.hints = new LeaderHints(node.image(), listener);
    }

    @Override
    public void handle(Call call, ProduceRequestData request) {
        Acks acks = switch (request.acks()) {
            case 0 -> Acks.ACKS_NONE;
            case 1 -> Acks.ACKS_LEADER;
            case -1 -> Acks.ACKS_ALL;
            default -> Acks.ACKS_UNSPECIFIED;
        };
        // In Kafka the timeout limits only the wait for other replicas.
        int timeoutMs = acks == Acks.ACKS_ALL && request.timeoutMs() > 0 ? request.timeoutMs() : DEFAULT_TIMEOUT;
        Answer answer = new Answer(call, acks, timeoutMs);
        for (TopicProduceData topic : request.topicData()) {
            answer.take(topic);
        }
        answer.oneDone();
    }

    /**
     * Anything else is reported as INVALID_RECORD, not as CORRUPT_MESSAGE: clients retry the latter, and a wrong format will not get better. An impossible
     * length is left to the check for damage.
     */
    private static boolean isOneBatch(ByteBuf bytes) {
        int size = bytes.readableBytes();
        if (size < MAGIC_OFFSET + 1) {
            return false;
        }
        int length = bytes.getInt(bytes.readerIndex() + SIZE_OFFSET);
        return length < LegacyRecord.RECORD_OVERHEAD_V0
                || (length == size - LOG_OVERHEAD
                        && bytes.getByte(bytes.readerIndex() + MAGIC_OFFSET) == RecordBatch.MAGIC_VALUE_V2);
    }

    /** One partition of a request, with its part of the response. */
    private record Target(Named topic, String name, PartitionProduceResponse result) {}

    /**
     * What is known of an idempotent producer's batch in case the partition does not know the producer (P40).
     *
     * @param mayResume whether the producer may be continuing a sequence that it began in a deleted topic of this name
     */
    private record Sequenced(UnacknowledgedBatches.Batch batch, Order order, boolean mayResume) {
        boolean resumes(short version) {
            return mayResume && (order == Order.RETRY || (order == Order.FIRST && version <= LAST_LEGACY_VERSION));
        }

        /** Whether the partition will accept it when the client retries in order. */
        boolean isWorthRetrying() {
            return mayResume || order == Order.FOLLOWS;
        }
    }

    /** What becomes of one request. Each partition's part is written by the thread that completes it, before it counts as done. */
    private final class Answer {
        private final Call call;
        private final Acks acks;
        private final int timeoutMs;
        private final ProduceResponseData message = new ProduceResponseData();
        private final AtomicInteger missing = new AtomicInteger(1); // one for whoever still hands out batches
        private int quotaMillis; // written by whoever hands out batches, before it counts as done
        private volatile boolean failed; // volatile: set by any thread that completes a batch, read by the last one

        Answer(Call call, Acks acks, int timeoutMs) {
            this.call = call;
            this.acks = acks;
            this.timeoutMs = timeoutMs;
            message.setResponses(new TopicProduceResponseCollection());
        }

        void take(TopicProduceData topic) {
            Named named = topics.find(call.caller(), Operation.OPERATION_WRITE, topic.name(), topic.topicId());
            TopicProduceResponse results =
                    new TopicProduceResponse().setName(topic.name()).setTopicId(topic.topicId());
            message.responses().add(results);
            String name = named.image() == null ? topic.name() : named.image().name();
            for (PartitionProduceData partition : topic.partitionData()) {
                PartitionProduceResponse result = new PartitionProduceResponse()
                        .setIndex(partition.index())
                        .setBaseOffset(-1);
                results.partitionResponses().add(result);
                take(new Target(named, name, result), partition.records() == null ? null : call.nextBatch());
            }
        }

        private void take(Target target, @Nullable ByteBuf batch) {
            Named named = target.topic();
            int partition = target.result().index();
            if (acks == Acks.ACKS_UNSPECIFIED) {
                refuse(target, Errors.INVALID_REQUIRED_ACKS, "acks must be 0, 1, or -1 for all");
            } else if (batch == null) {
                refuse(target, Errors.INVALID_RECORD, "no records");
            } else if (!isOneBatch(batch)) {
                refuse(target, Errors.INVALID_RECORD, batch.readableBytes() + " bytes are not one batch of format 2");
            } else if (named.image() != null && named.image().internal()) { // also on a follower
                refuse(
                        target,
                        Errors.INVALID_TOPIC_EXCEPTION,
                        "topic " + target.name() + " belongs to the cluster itself, which alone writes to it");
            } else {
                Sequenced sequenced = sequenced(target, batch); // also if it is refused now: the client will retry it
                if (topics.here(named, partition) == null) {
                    willBeRetried(sequenced);
                    refuse(target, named.whyMissing(partition), "");
                } else {
                    append(target, batch, sequenced);
                }
            }
        }

        /** Null for a batch without a producer id, and for one that no retry can get appended. */
        private @Nullable Sequenced sequenced(Target target, ByteBuf batch) {
            int at = batch.readerIndex();
            if (batch.readableBytes() < DefaultRecordBatch.RECORD_BATCH_OVERHEAD
                    || target.topic().isRefused()) {
                return null;
            }
            long producerId = batch.getLong(at + PRODUCER_ID_AT);
            if (producerId < 0 || target.name().length() > TopicNames.MAX_LENGTH) {
                return null;
            }
            boolean mayResume = records.wasDeletedAfter(target.name(), producerId);
            var sent = new UnacknowledgedBatches.Batch(
                    new UnacknowledgedBatches.Key(target.name(), target.result().index(), producerId),
                    System.identityHashCode(call.connection()),
                    batch.getShort(at + PRODUCER_EPOCH_AT),
                    batch.getInt(at + BASE_SEQUENCE_AT));
            return new Sequenced(sent, unacknowledged.arrived(sent, mayResume), mayResume);
        }

        private void append(Target target, ByteBuf batch, @Nullable Sequenced sequenced) {
            missing.incrementAndGet();
            int size = batch.readableBytes();
            ByteBuf copy = call.connection().network().allocator().directBuffer(size, size);
            copy.writeBytes(batch);
            quotaMillis = call.caller().produced(size);
            // P39: duplicates are recognized only among committed batches, so an idempotent batch waits for the ISR.
            Acks needed = sequenced == null ? acks : Acks.ACKS_ALL;
            records.append(
                    new ProduceBatch(
                            0, target.topic().id(), target.result().index(), Append.ANY_EPOCH, needed, timeoutMs, copy),
                    new AppendOptions(
                            call.version() <= LAST_LEGACY_VERSION,
                            sequenced != null && sequenced.resumes(call.version())),
                    done -> {
                        complete(target, sequenced, done);
                        oneDone();
                    },
                    refused -> {
                        willBeRetried(sequenced);
                        report(ErrorReasons.name(refused.getReason()), refused.getMessage());
                        fail(target, Codes.notStored(refused.getReason()), refused.getMessage());
                        oneDone();
                    });
        }

        private void complete(Target target, @Nullable Sequenced sequenced, AppendResult done) {
            if (done instanceof AppendResult.Appended appended) {
                target.result()
                        .setBaseOffset(appended.baseOffset())
                        .setLogAppendTimeMs(appended.logAppendTimeMillis())
                        .setLogStartOffset(appended.logStartOffset());
                if (sequenced != null) {
                    unacknowledged.acknowledged(sequenced.batch());
                }
            } else if (done instanceof AppendResult.Rejected rejected) {
                if (rejected.reason() != RejectReason.UNKNOWN_PRODUCER_ID) {
                    willBeRetried(sequenced);
                }
                report(rejected.reason().name(), rejected.message());
                if (rejected.reason() == RejectReason.UNKNOWN_PRODUCER_ID
                        && sequenced != null
                        && sequenced.isWorthRetrying()) {
                    // Every client retries this code in order, and knows from it that nothing was stored.
                    fail(
                            target,
                            Errors.NOT_ENOUGH_REPLICAS,
                            rejected.message() + "; retry from the oldest unacknowledged batch");
                } else {
                    fail(target, Codes.notStored(rejected.reason()), rejected.message());
                }
            } else if (done instanceof AppendResult.Indeterminate unknown) {
                willBeRetried(sequenced);
                // P40: a batch before the point of resumption was never stored, and clients take a duplicate for
                // success.
                boolean mayBeMissing = unknown.reason() == RejectReason.DUPLICATE_SEQUENCE_NUMBER
                        && sequenced != null
                        && sequenced.mayResume();
                if (mayBeMissing) {
                    fail(
                            target,
                            Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
                            "the batch is older than those that the recreated topic " + target.name()
                                    + " remembers of its producer");
                } else {
                    fail(target, Codes.perhapsStored(unknown.reason()), unknown.message());
                }
            }
        }

        private void willBeRetried(@Nullable Sequenced sequenced) {
            if (sequenced != null) {
                unacknowledged.failed(sequenced.batch());
            }
        }

        /** Refuses a batch that was not handed to the node. */
        private void refuse(Target target, Errors error, String why) {
            String topic = target.name().isEmpty() ? "(by id)" : target.name();
            report(
                    error.name(),
                    "partition " + topic + "-" + target.result().index() + ": "
                            + (why.isEmpty() ? error.message() : why));
            fail(target, error, why);
        }

        private void report(String reason, String detail) {
            records.refused(call.clientId(), call.host(), reason, detail);
        }

        private void fail(Target target, Errors error, String why) {
            PartitionProduceResponse result = target.result();
            failed = true;
            result.setErrorCode(error.code());
            if (call.version() >= 8 && !why.isEmpty()) {
                result.setErrorMessage(why);
            }
            Partition here = records.find(target.topic().id(), result.index());
            if (error == Errors.UNKNOWN_PRODUCER_ID && here != null) {
                // Java's producer resets its sequences only if it is told the log start offset.
                result.setLogStartOffset(here.status().positions().logStartOffset());
            }
            if (error == Errors.NOT_LEADER_OR_FOLLOWER) {
                synchronized (message) { // Partitions on different loops share the response's endpoints.
                    hints.add(message, result, target.topic().id(), call.version());
                }
            }
        }

        void oneDone() {
            if (missing.decrementAndGet() > 0) {
                return;
            }
            if (acks != Acks.ACKS_NONE) {
                int throttle = records.throttleMillis();
                call.answer(message.setThrottleTimeMs(Math.max(throttle, quotaMillis)));
                call.connection().execute(() -> call.connection().hold(throttle));
            } else {
                call.finishSilently();
                if (failed) { // the only way to tell: the client asks for the leaders anew
                    call.connection().network().close();
                }
            }
        }
    }
}
