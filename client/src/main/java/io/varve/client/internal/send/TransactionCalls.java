// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.varve.client.ConsumerGroupMetadata;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.TopicPartition;
import io.varve.client.internal.Backoff;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Errors;
import io.varve.client.internal.TransactionSettings;
import io.varve.client.internal.producer.TransactionErrors;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.DescribeTransactionsRequest;
import io.varve.proto.v1.EndTransactionRequest;
import io.varve.proto.v1.EndTransactionResponse;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.InitTransactionsRequest;
import io.varve.proto.v1.InitTransactionsResponse;
import io.varve.proto.v1.TransactionServiceGrpc;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A transactional producer's calls to the transaction and group coordinators. Results arrive on any thread of the
 * client. <i>Thread-safe.</i>
 */
final class TransactionCalls {
    private static final Backoff BACKOFF = Backoff.upToMillis(500);

    /** A coordinator that is silent for this long may have failed, so the next attempt goes to any node. */
    private static final long DIRECT_TIMEOUT_NANOS = 2_000_000_000;

    private record Explanation(long producerId, short epoch, CompletableFuture<ErrorDetails> cause) {}

    private final ClientContext context;
    private final TransactionSettings settings;
    private @Nullable Explanation explanation; // guarded by this

    TransactionCalls(ClientContext context, TransactionSettings settings) {
        this.context = context;
        this.settings = settings;
    }

    String id() {
        return settings.id();
    }

    /** Only one request is in flight at a time, because a second one would fence the instance of the first (T5). */
    CompletableFuture<InitTransactionsResponse> init(long producerId, short epoch) {
        InitTransactionsRequest.Builder request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(settings.id())
                .setTimeoutMs((int) settings.timeout().toMillis());
        if (producerId >= 0) {
            request.setProducerId(producerId).setProducerEpoch(epoch);
        }
        return context.cluster().askAnyUntilFenced(TransactionServiceGrpc.getInitTransactionsMethod(), request.build());
    }

    CompletableFuture<EndTransactionResponse> end(int node, long producerId, short epoch, boolean commit) {
        return ask(
                node,
                TransactionServiceGrpc.getEndTransactionMethod(),
                EndTransactionRequest.newBuilder()
                        .setTransactionalId(settings.id())
                        .setProducerId(producerId)
                        .setProducerEpoch(epoch)
                        .setCommit(commit)
                        .build());
    }

    private <Q, R> CompletableFuture<R> ask(int node, MethodDescriptor<Q, R> method, Q request) {
        long timeoutNanos = Math.min(
                DIRECT_TIMEOUT_NANOS, context.settings().requestTimeout().toNanos());
        try {
            return node == 0
                    ? context.cluster().askAny(method, request, true)
                    : context.cluster().ask(node, method, request, timeoutNanos);
        } catch (RuntimeException | LinkageError e) { // The caller would otherwise wait forever.
            return CompletableFuture.failedFuture(e);
        }
    }

    static boolean isStaleEpoch(ErrorDetails error) {
        return error.reason().equals("INVALID_PRODUCER_EPOCH");
    }

    /** Finds out why a partition refuses an epoch, with one request for all its writes. The future never fails. */
    synchronized CompletableFuture<ErrorDetails> explainStaleEpoch(long producerId, short epoch) {
        Explanation known = explanation;
        if (known == null || known.producerId() != producerId || known.epoch() != epoch) {
            DescribeTransactionsRequest request = DescribeTransactionsRequest.newBuilder()
                    .addTransactionalIds(settings.id())
                    .build();
            CompletableFuture<ErrorDetails> cause = ask(
                            0, TransactionServiceGrpc.getDescribeTransactionsMethod(), request)
                    .handle((answer, failure) -> {
                        boolean found = answer != null
                                && answer.getTransactionsCount() == 1
                                && !answer.getTransactions(0).hasError();
                        return TransactionErrors.staleEpoch(
                                settings.id(), producerId, epoch, found ? answer.getTransactions(0) : null);
                    });
            known = new Explanation(producerId, epoch, cause);
            explanation = known;
        }
        return known.cause();
    }

    CommitOffsetsRequest offsetsRequest(
            long producerId, short epoch, ConsumerGroupMetadata group, Map<TopicPartition, OffsetAndMetadata> offsets) {
        CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder()
                .setGroup(group.group())
                .setMemberId(group.memberId())
                .setMemberEpoch(group.memberEpoch())
                .setTransactionalId(settings.id())
                .setProducerId(producerId)
                .setProducerEpoch(epoch);
        offsets.forEach((partition, offset) -> request.addOffsetsBuilder()
                .setTopic(partition.topic())
                .setTopicId(topicId(group.topicIds().get(partition)))
                .setPartition(partition.partition())
                .setOffset(offset.offset())
                .setLeaderEpoch(offset.leaderEpoch())
                .setMetadata(offset.metadata()));
        return request.build();
    }

    private static ByteString topicId(@Nullable String text) {
        return text == null ? ByteString.EMPTY : Uuids.toBytes(Uuids.fromText(text));
    }

    /**
     * Writes offsets into a transaction, and retries until the deadline while they are {@code wanted}. A transaction has
     * one such request per group, so a delayed attempt cannot undo a later offset.
     *
     * @param done receives the failure, or null
     */
    void commitOffsets(
            CommitOffsetsRequest request,
            long deadlineNanos,
            BooleanSupplier wanted,
            Consumer<@Nullable ErrorDetails> done) {
        new OffsetsWrite(request, deadlineNanos, wanted, done).attempt(context.groupCoordinator(request.getGroup()));
    }

    private final class OffsetsWrite {
        private final CommitOffsetsRequest request;
        private final long deadlineNanos;
        private final BooleanSupplier wanted;
        private final Consumer<@Nullable ErrorDetails> done;
        private int failures;

        OffsetsWrite(
                CommitOffsetsRequest request,
                long deadlineNanos,
                BooleanSupplier wanted,
                Consumer<@Nullable ErrorDetails> done) {
            this.request = request;
            this.deadlineNanos = deadlineNanos;
            this.wanted = wanted;
            this.done = done;
        }

        void attempt(int node) {
            var unused = ask(node, GroupServiceGrpc.getCommitOffsetsMethod(), request)
                    .whenComplete((answer, failure) -> ended(
                            answer == null
                                    ? ClientContext.asVarveException(failure).details()
                                    : firstError(answer)));
        }

        private void ended(@Nullable ErrorDetails error) {
            long pauseNanos = BACKOFF.nanos(++failures);
            if (error != null && isStaleEpoch(error)) {
                var unused = explainStaleEpoch(request.getProducerId(), (short) request.getProducerEpoch())
                        .thenAccept(done);
            } else if (error != null
                    && error.retriable()
                    && error.code() != ErrorCode.NOT_FOUND
                    && System.nanoTime() + pauseNanos - deadlineNanos < 0
                    && wanted.getAsBoolean()) {
                context.timer().after(pauseNanos, () -> attempt(0));
            } else {
                done.accept(error);
            }
        }

        private @Nullable ErrorDetails firstError(CommitOffsetsResponse answer) {
            for (CommittedOffset offset : answer.getResultsList()) {
                if (offset.hasError()) {
                    ErrorDetails error = Errors.of(offset.getError());
                    return error.reason().startsWith("UNKNOWN_TOPIC_") ? deletedInput(error) : error;
                }
            }
            return null;
        }

        /** Unlike a missing output topic, this does not recur: the group revokes the partition. */
        private ErrorDetails deletedInput(ErrorDetails error) {
            return Errors.local(
                    ErrorCode.ABORTED,
                    "TRANSACTION_ABORTABLE",
                    "the offsets of group " + request.getGroup() + " cannot be committed: " + error.message(),
                    "abort the transaction, and poll again");
        }
    }
}
