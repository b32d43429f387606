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
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Operation;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.Partition;
import io.varve.transport.ProduceBatch;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponseCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.LegacyRecord;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Takes batches to their partitions, and answers when all of a request have their result. *Thread-safe.* */
public final class Produce implements Handler<ProduceRequestData> {
    /**
     * The last version of KafkaJS and of kafka-go's {@code Conn}. Their max timestamp can be plausible and still too low: KafkaJS considers only the
     * records that the application gave a timestamp, and kafka-go takes that of the last record.
     */
    private static final short LAST_LEGACY_VERSION = 7;

    private final Records records;
    private final Topics topics;

    public Produce(KafkaNode node) {
        this.records = node.records();
        this.topics = new Topics(node);
    }

    @Override
    public void handle(Call call, ProduceRequestData request) {
        Acks acks = switch (request.acks()) {
            case 0 -> Acks.ACKS_NONE;
            case 1 -> Acks.ACKS_LEADER;
            case -1 -> Acks.ACKS_ALL;
            default ->
                throw Errors.INVALID_REQUIRED_ACKS.exception("acks " + request.acks() + " is none of 0, 1, -1 for all");
        };
        if (request.transactionalId() != null) {
            throw Errors.INVALID_REQUEST.exception("there are no transactions here");
        }
        Answer answer = new Answer(call, acks, Math.max(1, request.timeoutMs()));
        for (TopicProduceData topic : request.topicData()) {
            answer.take(topic);
        }
        answer.oneDone();
    }

    /**
     * Whoever sends anything else does it on purpose. Were it called damaged on its way, clients would send it again and again. A length that is none at
     * all is left to those who look for damage.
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

    /** What becomes of one request. Each partition's part is written by whoever completes it, before it counts as done. */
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
            Named named = topics.find(call.permissions(), Operation.OPERATION_WRITE, topic.name(), topic.topicId());
            TopicProduceResponse results =
                    new TopicProduceResponse().setName(topic.name()).setTopicId(topic.topicId());
            message.responses().add(results);
            for (PartitionProduceData partition : topic.partitionData()) {
                PartitionProduceResponse result = new PartitionProduceResponse()
                        .setIndex(partition.index())
                        .setBaseOffset(-1);
                results.partitionResponses().add(result);
                ByteBuf batch = partition.records() == null ? null : call.nextBatch();
                if (batch == null) {
                    fail(result, named.id(), Errors.INVALID_RECORD, "no records");
                } else if (!isOneBatch(batch)) {
                    fail(
                            result,
                            named.id(),
                            Errors.INVALID_RECORD,
                            "%d bytes are not one batch of format 2".formatted(batch.readableBytes()));
                } else if (named.image() != null && named.image().internal()) { // whoever leads it
                    fail(
                            result,
                            named.id(),
                            Errors.INVALID_TOPIC_EXCEPTION,
                            "topic " + named.image().name()
                                    + " belongs to the cluster itself, which alone writes to it");
                } else if (topics.here(named, partition.index()) == null) {
                    fail(result, named.id(), named.whyMissing(partition.index()), "");
                } else {
                    append(named.id(), batch, result);
                }
            }
        }

        private void append(UUID topic, ByteBuf batch, PartitionProduceResponse result) {
            missing.incrementAndGet();
            int size = batch.readableBytes();
            ByteBuf copy = call.connection().network().allocator().directBuffer(size, size);
            copy.writeBytes(batch);
            quotaMillis = call.permissions().produced(size);
            records.append(
                    new ProduceBatch(0, topic, result.index(), Append.ANY_EPOCH, acks, timeoutMs, copy),
                    new AppendOptions(call.version() <= LAST_LEGACY_VERSION),
                    done -> {
                        complete(topic, result, done);
                        oneDone();
                    },
                    refused -> {
                        refuse(topic, result, refused);
                        oneDone();
                    });
        }

        private void complete(UUID topic, PartitionProduceResponse result, AppendResult done) {
            if (done instanceof AppendResult.Appended appended) {
                result.setBaseOffset(appended.baseOffset())
                        .setLogAppendTimeMs(appended.logAppendTimeMillis())
                        .setLogStartOffset(appended.logStartOffset());
            } else if (done instanceof AppendResult.Rejected rejected) {
                fail(result, topic, Codes.notStored(rejected.reason()), rejected.message());
            } else if (done instanceof AppendResult.Indeterminate unknown) {
                fail(result, topic, Codes.perhapsStored(unknown.reason()), unknown.message());
            }
        }

        private void refuse(UUID topic, PartitionProduceResponse result, Error refused) {
            fail(result, topic, Codes.notStored(refused.getReason()), refused.getMessage());
        }

        private void fail(PartitionProduceResponse result, UUID topic, Errors error, String why) {
            failed = true;
            result.setErrorCode(error.code());
            if (call.version() >= 8 && !why.isEmpty()) {
                result.setErrorMessage(why);
            }
            Partition here = records.find(topic, result.index());
            if (error == Errors.UNKNOWN_PRODUCER_ID && here != null) {
                // Java's producers begin anew when they know it, and else repeat the same until they give up.
                result.setLogStartOffset(here.status().positions().logStartOffset());
            }
            if (call.version() >= 10 && error == Errors.NOT_LEADER_OR_FOLLOWER) {
                topics.leader(topic, result.index())
                        .ifPresent(now -> result.setCurrentLeader(
                                new LeaderIdAndEpoch().setLeaderId(now.leader()).setLeaderEpoch(now.leaderEpoch())));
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
