// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.data.PartitionQueries;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.broker.security.ClientText;
import io.varve.broker.transaction.TransactionOperations;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.AclWords;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeTransactionsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.ListOpenTransactionsRequest;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.OpenTransaction;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionPartition;
import io.varve.proto.v1.TransactionState;
import io.varve.transaction.machine.TransactionSettings;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** Explains why the committed readers of a topic's partitions wait. <i>Thread-safe</i>; no method blocks. */
final class TransactionExplanations {
    /** Younger transactions are the ordinary work of producers. */
    private static final long AGE_MIN_MILLIS = 2_000;

    private static final int PARTITIONS_MAX = 20;
    private static final int ID_CHARS_MAX = 200;
    private static final String OPEN = "OPEN_TRANSACTION";

    private final TransactionOperations transactions;
    private final PartitionQueries offsets;
    private final LongSupplier nowMillis;
    private final Duration timeout;

    /** @param timeout after which the explanation is given up */
    TransactionExplanations(
            TransactionOperations transactions, PartitionQueries offsets, LongSupplier nowMillis, Duration timeout) {
        this.timeout = timeout;
        this.transactions = transactions;
        this.offsets = offsets;
        this.nowMillis = nowMillis;
    }

    /** A transaction that its producer may still end leaves the partition healthy. */
    static boolean isNotice(ClusterProblem found) {
        return found.getReason().equals(OPEN);
    }

    /** The future never fails: a partition whose leader does not answer is left out, because other problems explain it. */
    CompletableFuture<List<ClusterProblem>> of(Caller caller, MetadataImage image, String topic, OptionalInt only) {
        List<Integer> partitions = image.topic(topic).stream()
                .flatMap(found -> found.partitions().stream())
                .filter(one -> one.hasLeader() && (only.isEmpty() || one.partition() == only.getAsInt()))
                .map(PartitionImage::partition)
                .toList();
        if (!transactions.isAvailable()) {
            return CompletableFuture.completedFuture(List.of());
        }
        Caller node = Caller.cluster().during("", "", timeout);
        return ends(topic, partitions, Isolation.ISOLATION_READ_COMMITTED)
                .thenCombine(
                        ends(topic, partitions, Isolation.ISOLATION_READ_UNCOMMITTED),
                        (stable, all) -> IntStream.range(0, partitions.size())
                                .filter(i -> !stable.get(i).hasError()
                                        && stable.get(i).getOffset()
                                                < all.get(i).getOffset())
                                .limit(PARTITIONS_MAX)
                                .mapToObj(i -> new Search(caller, node, topic, partitions.get(i)).explain())
                                .toList())
                .thenCompose(Futures::all)
                .thenApply(found -> found.stream().flatMap(Optional::stream).toList())
                .completeOnTimeout(List.of(), timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    private CompletableFuture<List<OffsetResult>> ends(String topic, List<Integer> partitions, Isolation isolation) {
        return offsets.find(
                partitions.stream()
                        .map(partition -> OffsetQuery.newBuilder()
                                .setTopic(topic)
                                .setPartition(partition)
                                .setEnd(true)
                                .setIsolation(isolation)
                                .build())
                        .toList(),
                timeout);
    }

    /** Follows the oldest open transaction of one partition to its coordinator. */
    private final class Search {
        private final Caller caller;
        private final Caller node;
        private final String topic;
        private final int partition;
        private final String label;

        /** @param node searches, because an id that is hidden from the caller must not look lost */
        Search(Caller caller, Caller node, String topic, int partition) {
            this.caller = caller;
            this.node = node;
            this.topic = topic;
            this.partition = partition;
            this.label = topic + ":" + partition;
        }

        CompletableFuture<Optional<ClusterProblem>> explain() {
            return CompletableFuture.completedFuture(null)
                    .thenCompose(start -> oldest())
                    .thenCompose(oldest -> oldest.filter(open -> ageMillis(open) >= AGE_MIN_MILLIS)
                            .map(this::explain)
                            .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty())))
                    .exceptionally(failure -> Optional.empty());
        }

        private CompletableFuture<Optional<OpenTransaction>> oldest() {
            var request =
                    ListOpenTransactionsRequest.newBuilder().setTopic(topic).setPartition(partition);
            return transactions
                    .listOpenTransactions(node, request.build())
                    .thenApply(open -> open.getTransactionsList().stream().findFirst());
        }

        /** The partition is asked again at the end, because a transaction that ended meanwhile would look hanging. */
        private CompletableFuture<Optional<ClusterProblem>> explain(OpenTransaction open) {
            var request = ListTransactionsRequest.newBuilder().addProducerIds(open.getProducerId());
            return transactions
                    .listTransactions(node, request.build())
                    .thenCompose(ids -> ids.getTransactionsCount() == 0
                            ? CompletableFuture.completedFuture(
                                    ids.getErrorsCount() == 0 ? hanging(open) : unavailable(open, ids.getErrors(0)))
                            : describe(ids.getTransactions(0).getTransactionalId())
                                    .thenApply(found -> known(open, found)))
                    .thenCompose(problem -> oldest().thenApply(
                                    now -> now.filter(still -> still.getFirstOffset() == open.getFirstOffset())
                                            .map(still -> problem)));
        }

        private CompletableFuture<TransactionDescription> describe(String id) {
            var request = DescribeTransactionsRequest.newBuilder().addTransactionalIds(id);
            return transactions
                    .describeTransactions(node, request.build())
                    .thenApply(found -> found.getTransactions(0));
        }

        private ClusterProblem known(OpenTransaction open, TransactionDescription found) {
            if (found.hasError()) {
                return unavailable(open, found.getError());
            }
            TransactionPartition part = found.getPartitionsList().stream()
                    .filter(one -> one.getTopic().equals(topic) && one.getPartition() == partition)
                    .findFirst()
                    .orElse(null);
            if (part == null) {
                return hanging(open);
            }
            String id = found.getTransactionalId();
            boolean isVisible = caller.sees(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TRANSACTIONAL_ID, id);
            String shown = isVisible ? AclWords.shell(ClientText.escaped(id, ID_CHARS_MAX)) : "ID";
            String name = isVisible ? "transaction " + shown : anonymous(open);
            if (found.getState() == TransactionState.TRANSACTION_STATE_ONGOING) {
                long leftMillis = found.getStartTimeMs() + found.getTimeoutMs() - nowMillis.getAsLong();
                return problem(
                        OPEN,
                        open,
                        name,
                        "its coordinator aborts it in " + Math.max(0, leftMillis) / 1000
                                + " s unless its producer ends it",
                        "wait, or abort it now with `varve transaction abort " + shown + "`");
            }
            boolean isStuck = !part.getMarkerProblem().isEmpty();
            return problem(
                    isStuck ? "TRANSACTION_MARKER_PENDING" : OPEN,
                    open,
                    name,
                    "it has ended, but its marker is not written yet" + (isStuck ? ": " + part.getMarkerProblem() : ""),
                    "the coordinator retries until the partition accepts writes with acks=all; `varve partition state "
                            + label + "` shows its replicas");
        }

        private ClusterProblem unavailable(OpenTransaction open, Error error) {
            return problem(
                    "COORDINATOR_NOT_AVAILABLE",
                    open,
                    anonymous(open),
                    "its coordinator may be unavailable: " + error.getMessage(),
                    "`varve why " + TransactionSettings.TOPIC.name()
                            + "` shows which coordinator lacks a leader or replicas");
        }

        private ClusterProblem hanging(OpenTransaction open) {
            return problem(
                    NodeProblems.HANGING_TRANSACTION,
                    open,
                    anonymous(open),
                    "no coordinator knows it, so it will not end by itself",
                    "if this persists, abort it with `varve transaction abort --partition " + label + " --offset "
                            + open.getFirstOffset() + "`");
        }

        private ClusterProblem problem(
                String reason, OpenTransaction open, String name, String state, String nextStep) {
            long ageMillis = ageMillis(open);
            return HealthCheck.problem(
                    reason,
                    "partition=" + label,
                    "committed readers of " + label + " wait at offset " + open.getFirstOffset() + " for " + name
                            + ", which has been open for " + ageMillis / 1000 + " s; " + state,
                    ageMillis,
                    1,
                    nextStep);
        }
    }

    private static String anonymous(OpenTransaction open) {
        return "a transaction of producer " + open.getProducerId();
    }

    private long ageMillis(OpenTransaction open) {
        return nowMillis.getAsLong() - open.getStartTimeMs();
    }
}
