// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import static org.apache.kafka.common.record.internal.Records.LOG_OVERHEAD;
import static org.apache.kafka.common.record.internal.Records.MAGIC_OFFSET;
import static org.apache.kafka.common.record.internal.Records.SIZE_OFFSET;

import io.netty.buffer.ByteBuf;
import io.varve.broker.data.AppendOptions;
import io.varve.broker.data.Appender;
import io.varve.broker.data.PendingAppend;
import io.varve.broker.data.ProducerIds;
import io.varve.broker.data.TopicAccess;
import io.varve.kafka.records.UnacknowledgedBatches.Order;
import io.varve.kafka.transactions.TransactionErrors;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.kafka.wire.RefusedPartitions;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.record.BatchHeader;
import io.varve.replication.AppendResult;
import io.varve.transport.ProduceBatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.LegacyRecord;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** Hands the batches of a request to the connection's {@link Appender}, and responds when all have their result. <i>Thread-safe.</i> */
public final class Produce implements Handler<ProduceRequestData> {
    /**
     * The last version of KafkaJS and of kafka-go's {@code Conn}, which need two allowances. Their max timestamp can be plausible and still too low:
     * KafkaJS considers only the records that the application gave a timestamp, and kafka-go takes that of the last record. And KafkaJS can drop records
     * when it retries a request, so it must not be asked to retry.
     */
    private static final short LAST_LEGACY_VERSION = 7;

    private static final short FIRST_VERSION_WITH_MESSAGES = 8;

    /** Stands for the node's default timeout. */
    private static final int DEFAULT_TIMEOUT = 0;

    private final ProducerIds producerIds;
    private final LeaderHints hints;
    private final UnacknowledgedBatches unacknowledged = new UnacknowledgedBatches();
    private final RetriedBatches retried = new RetriedBatches();

    public Produce(ProducerIds producerIds, LeaderHints hints) {
        this.producerIds = producerIds;
        this.hints = hints;
    }

    @Override
    public void handle(Call call, ProduceRequestData request) {
        Response response = new Response(call, request);
        for (TopicProduceData named : request.topicData()) {
            TopicAccess topic = response.appender.topic(named.name(), Ids.ours(named.topicId()));
            TopicProduceResponse results =
                    new TopicProduceResponse().setName(named.name()).setTopicId(named.topicId());
            response.message.responses().add(results);
            for (PartitionProduceData partition : named.partitionData()) {
                PendingBatch pending = new PendingBatch(response, topic, partition.index());
                results.partitionResponses().add(pending.result);
                pending.append(partition.records() == null ? null : call.nextBatch());
            }
        }
        response.partDone();
    }

    /**
     * Returns whether the bytes are exactly one batch of format 2. Anything else is reported as INVALID_RECORD, not as CORRUPT_MESSAGE: clients
     * retry the latter, and a wrong format will not get better. An impossible length passes, and is left to the check for corruption.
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

    /**
     * What is known of an idempotent producer's batch in case the partition does not know the producer (P40).
     *
     * @param mayResume whether the producer may be continuing a sequence that it began in a deleted topic of this name, or before it was evicted (P57)
     */
    private record Sequenced(UnacknowledgedBatches.Batch batch, int records, Order order, boolean mayResume) {
        boolean resumes(short version) {
            return mayResume && (order == Order.RETRY || (order == Order.FIRST && version <= LAST_LEGACY_VERSION));
        }

        /** Returns whether the partition will accept the batch when the client retries in order. */
        boolean isWorthRetrying() {
            return mayResume || order == Order.FOLLOWS;
        }
    }

    /** The response to one request. The thread that completes a batch writes its part, and then counts it as done. */
    private static final class Response {
        private final Call call;
        private final Appender appender;
        private final boolean retriesSafely; // KafkaJS can drop records when it retries.
        private final Acks acks;
        private final int timeoutMs;
        private final @Nullable String transactionalId;
        private final ProduceResponseData message = new ProduceResponseData();
        private final AtomicInteger missing = new AtomicInteger(1); // The handler counts as one until it returns.
        private volatile boolean hasFailed; // volatile: set by any thread that completes a batch, read by the last one

        Response(Call call, ProduceRequestData request) {
            this.call = call;
            this.appender = call.connection().appender();
            this.retriesSafely = call.connection().hasNamedSoftware();
            this.transactionalId = request.transactionalId();
            this.acks = switch (request.acks()) {
                case 0 -> Acks.ACKS_NONE;
                case 1 -> Acks.ACKS_LEADER;
                case -1 -> Acks.ACKS_ALL;
                default -> Acks.ACKS_UNSPECIFIED;
            };
            // In Kafka the timeout limits only the wait for other replicas.
            this.timeoutMs = acks == Acks.ACKS_ALL && request.timeoutMs() > 0 ? request.timeoutMs() : DEFAULT_TIMEOUT;
            appender.identify(call.caller());
        }

        void partDone() {
            if (missing.decrementAndGet() > 0) {
                return;
            }
            if (acks != Acks.ACKS_NONE) {
                call.answer(message.setThrottleTimeMs(appender.throttleMillis()));
                return;
            }
            call.finishSilently();
            if (hasFailed) { // Closing is the only way to make such a client refresh its metadata.
                call.connection().network().close();
            }
        }
    }

    /** One partition of a request, with its part of the response. */
    private final class PendingBatch extends PendingAppend {
        private final Response response;
        private final TopicAccess topic;
        private final PartitionProduceResponse result;
        private @Nullable Sequenced sequenced;
        private boolean isTransactional;

        PendingBatch(Response response, TopicAccess topic, int partition) {
            this.response = response;
            this.topic = topic;
            this.result = new PartitionProduceResponse().setIndex(partition).setBaseOffset(-1);
            response.missing.incrementAndGet();
        }

        /** Appends a copy of the batch, or refuses it. The caller keeps ownership of the buffer. */
        void append(@Nullable ByteBuf batch) {
            if (response.acks == Acks.ACKS_UNSPECIFIED) {
                refuse(ErrorReason.ERROR_REASON_INVALID_REQUIRED_ACKS, "acks must be 0, 1, or -1 for all");
            } else if (batch == null) {
                refuse(ErrorReason.ERROR_REASON_INVALID_RECORD, "the request has no records");
            } else if (!isOneBatch(batch)) {
                refuse(
                        ErrorReason.ERROR_REASON_INVALID_RECORD,
                        batch.readableBytes() + " bytes of records are not exactly one batch of format 2");
            } else {
                sequenced = sequenced(batch);
                short version = response.call.version();
                int size = batch.readableBytes();
                isTransactional = size >= DefaultRecordBatch.RECORD_BATCH_OVERHEAD
                        && (batch.getShort(batch.readerIndex() + BatchHeader.ATTRIBUTES_AT)
                                        & BatchHeader.TRANSACTIONAL_BIT)
                                != 0;
                ByteBuf copy = response.call
                        .connection()
                        .network()
                        .allocator()
                        .directBuffer(size, size)
                        .writeBytes(batch);
                // P39: duplicates are recognized only among committed batches, so an idempotent batch waits for the
                // ISR.
                Acks acks = sequenced == null ? response.acks : Acks.ACKS_ALL;
                var options = new AppendOptions(
                        version <= LAST_LEGACY_VERSION, sequenced != null && sequenced.resumes(version));
                response.appender.append(
                        topic,
                        new ProduceBatch(0, topic.id(), result.index(), 0, acks, response.timeoutMs, copy),
                        isTransactional
                                ? options.inTransaction(
                                        response.transactionalId, version >= TransactionErrors.FIRST_PRODUCE_OF_V2)
                                : options,
                        this);
            }
        }

        /** Returns null for a batch without a producer id, and for one that no retry can get appended. */
        private @Nullable Sequenced sequenced(ByteBuf batch) {
            int at = batch.readerIndex();
            if (batch.readableBytes() < DefaultRecordBatch.RECORD_BATCH_OVERHEAD || topic.denial() != null) {
                return null;
            }
            long producerId = batch.getLong(at + BatchHeader.PRODUCER_ID_AT);
            if (producerId < 0 || topic.name().length() > TopicNames.MAX_LENGTH) {
                return null;
            }
            boolean mayResume = producerIds.wasDeletedAfter(topic.name(), producerId)
                    || response.appender.mayHaveEvicted(topic, result.index(), producerId);
            var sent = new UnacknowledgedBatches.Batch(
                    new UnacknowledgedBatches.Key(topic.name(), result.index(), producerId),
                    System.identityHashCode(response.call.connection()),
                    batch.getShort(at + BatchHeader.PRODUCER_EPOCH_AT),
                    batch.getInt(at + BatchHeader.BASE_SEQUENCE_AT));
            return new Sequenced(
                    sent,
                    batch.getInt(at + BatchHeader.RECORD_COUNT_AT),
                    unacknowledged.arrived(sent, mayResume),
                    mayResume);
        }

        @Override
        protected void onAppended(AppendResult.Appended appended) {
            result.setBaseOffset(appended.baseOffset())
                    .setLogAppendTimeMs(appended.logAppendTimeMillis())
                    .setLogStartOffset(appended.logStartOffset());
            if (sequenced != null) {
                unacknowledged.acknowledged(sequenced.batch());
            }
            response.partDone();
        }

        @Override
        protected void onFailed(Error error) {
            ErrorReason reason = error.getReason();
            boolean isUnknownProducer = reason == ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER_ID;
            if (sequenced != null && !isUnknownProducer) {
                unacknowledged.failed(sequenced.batch());
            }
            if (reason == ErrorReason.ERROR_REASON_DUPLICATE_SEQUENCE_NUMBER) {
                // P40: the batch may precede a resumption and be missing, and clients take a duplicate for success.
                fail(
                        Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
                        "the batch is older than those that topic " + topic.name() + " remembers of its producer");
            } else if (error.getOutcome() == Outcome.OUTCOME_INDETERMINATE) {
                fail(Codes.perhapsStored(reason), error.getMessage());
            } else if (sequenced != null && isCuredByRetry(reason, sequenced)) {
                // Every client retries this code in order, and knows from it that nothing was stored.
                fail(Errors.NOT_ENOUGH_REPLICAS, error.getMessage() + "; retry from the oldest unacknowledged batch");
            } else if (reason == ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION && !topic.exists()) {
                fail(Errors.UNKNOWN_TOPIC_OR_PARTITION, error.getMessage()); // Kafka does not validate the name here.
            } else if (isTransactional) {
                fail(TransactionErrors.ofBatch(error, response.call.version()), Codes.describe(error));
            } else {
                fail(Codes.notStored(reason), error.getMessage());
            }
        }

        private boolean isCuredByRetry(ErrorReason reason, Sequenced sent) {
            if (reason != ErrorReason.ERROR_REASON_OUT_OF_ORDER_SEQUENCE_NUMBER) {
                return reason == ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER_ID && sent.isWorthRetrying();
            }
            boolean isFirstGap = response.retriesSafely && retried.isFirstGap(sent.batch());
            return retried.followsRetry(sent.batch()) || isFirstGap;
        }

        /** Refuses a batch that cannot be handed to the broker. */
        private void refuse(ErrorReason reason, String why) {
            String name = topic.name().isEmpty() ? "(by id)" : topic.name();
            response.appender.countRefusal(
                    ErrorReasons.error(reason, "partition " + name + "-" + result.index() + ": " + why));
            fail(Codes.of(reason), why);
        }

        private void fail(Errors error, String why) {
            response.hasFailed = true;
            result.setErrorCode(error.code());
            if (sequenced != null && error.exception() instanceof RetriableException) {
                retried.mustRetry(sequenced.batch(), sequenced.records());
            }
            if (response.call.version() >= FIRST_VERSION_WITH_MESSAGES) {
                result.setErrorMessage(why);
            }
            if (error == Errors.UNKNOWN_PRODUCER_ID) {
                result.setLogStartOffset(logStartOffset()); // Java's producer needs it to reset its sequences.
            }
            if (error == Errors.NOT_LEADER_OR_FOLLOWER) {
                RefusedPartitions refused = response.call.connection().refusedPartitions();
                if (refused != null && response.acks == Acks.ACKS_NONE) {
                    refused.add(response.call.caller(), topic.id(), result.index());
                }
                synchronized (response.message) { // Partitions on different loops share the response's endpoints.
                    hints.add(response.message, result, topic.id(), response.call.version());
                }
            }
            response.partDone();
        }
    }
}
