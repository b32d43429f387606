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
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeTransactionsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.ListOpenTransactionsRequest;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.OpenTransaction;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionPartition;
import io.varve.proto.v1.TransactionState;
import io.varve.record.BatchCopy;
import io.varve.transaction.machine.TransactionSettings;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** Explains why the committed readers of a topic's partitions wait. <i>Thread-safe</i>; no method blocks. */
final class TransactionExplanations {
    /** Younger transactions are the ordinary work of producers. */
    private static final long AGE_MIN_MILLIS = 2_000;

    private static final int ASKED_PARTITIONS_MAX = 1_000;
    private static final int EXPLAINED_PARTITIONS_MAX = 20;
    private static final int GROUP_TOPICS_MAX = 20;
    private static final int ID_CHARS_MAX = 200;

    private final TransactionOperations transactions;
    private final PartitionQueries offsets;
    private final LongSupplier nowMillis;
    private final Duration timeout;

    /** @param timeout for each call to another node, so that a frozen node does not use up the time of the others */
    TransactionExplanations(
            TransactionOperations transactions, PartitionQueries offsets, LongSupplier nowMillis, Duration timeout) {
        this.timeout = timeout;
        this.transactions = transactions;
        this.offsets = offsets;
        this.nowMillis = nowMillis;
    }

    /** The future never fails: a partition whose leader does not answer is left out, because other problems explain it. */
    CompletableFuture<List<ClusterProblem>> of(Caller caller, MetadataImage image, String topic, OptionalInt only) {
        return of(caller, image, topic, partition -> only.isEmpty() || partition == only.getAsInt());
    }

    /** Explains the partitions in which a group lags. Its description must include the lag. */
    CompletableFuture<List<ClusterProblem>> of(Caller caller, MetadataImage image, GroupDescription group) {
        Map<String, Set<Integer>> lagging = new TreeMap<>();
        group.getOffsetsList().stream()
                .filter(at -> at.getLag() > 0 && caller.seesTopic(at.getTopic()))
                .forEach(at -> lagging.computeIfAbsent(at.getTopic(), topic -> new HashSet<>())
                        .add(at.getPartition()));
        return Futures.all(lagging.entrySet().stream()
                        .limit(GROUP_TOPICS_MAX)
                        .map(topic -> of(caller, image, topic.getKey(), topic.getValue()::contains))
                        .toList())
                .thenApply(found -> found.stream()
                        .flatMap(List::stream)
                        .limit(EXPLAINED_PARTITIONS_MAX)
                        .toList());
    }

    private CompletableFuture<List<ClusterProblem>> of(
            Caller caller, MetadataImage image, String topic, IntPredicate isWanted) {
        List<Integer> partitions = image.topic(topic).stream()
                .flatMap(found -> found.partitions().stream())
                .filter(one -> one.hasLeader() && isWanted.test(one.partition()))
                .map(PartitionImage::partition)
                .toList();

        return ends(topic, partitions, Isolation.ISOLATION_READ_COMMITTED)
                .thenCombine(
                        ends(topic, partitions, Isolation.ISOLATION_READ_UNCOMMITTED),
                        (stable, all) -> IntStream.range(0, partitions.size())
                                .filter(i -> !stable.get(i).hasError()
                                        && stable.get(i).getOffset()
                                                < all.get(i).getOffset())
                                .limit(ASKED_PARTITIONS_MAX)
                                .mapToObj(i -> new Search(caller, topic, partitions.get(i)).find())
                                .toList())
                .thenCompose(Futures::all)
                .thenCompose(found -> Futures.all(found.stream()
                        .flatMap(Optional::stream)
                        .filter(one -> ageMillis(one.open) >= AGE_MIN_MILLIS)
                        .sorted(Comparator.comparingLong(one -> one.open.getStartTimeMs()))
                        .limit(EXPLAINED_PARTITIONS_MAX)
                        .map(one -> one.search.explain(one.open).exceptionally(failure -> Optional.empty()))
                        .toList()))
                .thenApply(found -> found.stream().flatMap(Optional::stream).toList());
    }

    private record Oldest(Search search, OpenTransaction open) {}

    /** The node itself searches, because an id that is hidden from the caller must not look lost. */
    private Caller node() {
        return Caller.cluster().during("", "", timeout);
    }

    private CompletableFuture<List<OffsetResult>> ends(String topic, List<Integer> partitions, Isolation isolation) {
        return offsets.find(
                partitions.stream()
                        .map(partition -> PartitionQueries.query(topic, partition)
                                .setEnd(true)
                                .setIsolation(isolation)
                                .build())
                        .toList(),
                timeout);
    }

    /** Follows the oldest open transaction of one partition to its coordinator. */
    private final class Search {
        private final Caller caller;
        private final String topic;
        private final int partition;
        private final String label;

        Search(Caller caller, String topic, int partition) {
            this.caller = caller;
            this.topic = topic;
            this.partition = partition;
            this.label = topic + ":" + partition;
        }

        CompletableFuture<Optional<Oldest>> find() {
            return CompletableFuture.completedFuture(null)
                    .thenCompose(start -> oldest())
                    .thenApply(oldest -> oldest.map(open -> new Oldest(this, open)))
                    .exceptionally(failure -> Optional.empty());
        }

        private CompletableFuture<Optional<OpenTransaction>> oldest() {
            var request =
                    ListOpenTransactionsRequest.newBuilder().setTopic(topic).setPartition(partition);
            return transactions
                    .listOpenTransactions(node(), request.build())
                    .thenApply(open -> open.getTransactionsList().stream().findFirst());
        }

        /** The partition is asked again at the end, because a transaction that ended meanwhile would look hanging. */
        private CompletableFuture<Optional<ClusterProblem>> explain(OpenTransaction open) {
            if (BatchCopy.isCopiedProducer(open.getProducerId())) {
                return CompletableFuture.completedFuture(Optional.of(problem(
                        HealthReason.OPEN_TRANSACTION,
                        open,
                        "a copied transaction",
                        "it ends when the link copies its marker",
                        "check the link with `varve mirror status`, and end the transaction on the source")));
            }
            var request = ListTransactionsRequest.newBuilder().addProducerIds(open.getProducerId());
            return transactions
                    .listTransactions(node(), request.build())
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
                    .describeTransactions(node(), request.build())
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
            String name = isVisible ? "transaction " + ClientText.escaped(id, ID_CHARS_MAX) : anonymous(open);
            if (found.getState() == TransactionState.TRANSACTION_STATE_ONGOING) {
                long leftMillis = found.getStartTimeMs() + found.getTimeoutMs() - nowMillis.getAsLong();
                return problem(
                        HealthReason.OPEN_TRANSACTION,
                        open,
                        name,
                        "its coordinator aborts it in " + Math.max(0, leftMillis) / 1000
                                + " s unless its producer ends it",
                        "wait, or abort it now with `varve transaction abort " + (isVisible ? argument(id) : "ID")
                                + "`");
            }
            boolean isStuck = !part.getMarkerProblem().isEmpty();
            return problem(
                    isStuck ? HealthReason.TRANSACTION_MARKER_PENDING : HealthReason.OPEN_TRANSACTION,
                    open,
                    name,
                    "it has ended, but its marker is not written yet" + (isStuck ? ": " + part.getMarkerProblem() : ""),
                    "the coordinator retries until the partition accepts writes with acks=all; `varve partition state "
                            + label + "` shows its replicas");
        }

        private ClusterProblem unavailable(OpenTransaction open, Error error) {
            return problem(
                    HealthReason.COORDINATOR_NOT_AVAILABLE,
                    open,
                    anonymous(open),
                    "its coordinator may be unavailable: " + error.getMessage(),
                    "`varve why " + TransactionSettings.TOPIC.name()
                            + "` shows which coordinator lacks a leader or replicas");
        }

        private ClusterProblem hanging(OpenTransaction open) {
            return problem(
                    HealthReason.HANGING_TRANSACTION,
                    open,
                    anonymous(open),
                    "no coordinator knows it, so it will not end by itself",
                    "if this persists, abort it with `varve transaction abort --partition " + label + " --offset "
                            + open.getFirstOffset() + "`");
        }

        private ClusterProblem problem(
                HealthReason reason, OpenTransaction open, String name, String state, String nextStep) {
            long ageMillis = ageMillis(open);
            return reason.finding(
                    "partition=" + label,
                    "committed readers of " + label + " wait at offset " + open.getFirstOffset() + " for " + name
                            + ", which has been open for " + ageMillis / 1000 + " s; " + state,
                    ageMillis,
                    1,
                    nextStep);
        }
    }

    /** Returns the id as a shell needs it, or a placeholder if it is too long or unsafe to print. */
    private static String argument(String id) {
        String plain = id.replace('"', ' ').replace('\\', ' ');
        if (!ClientText.escaped(plain, ID_CHARS_MAX).equals(plain)) {
            return "ID";
        }
        return (id.startsWith("-") ? "-- " : "") + AclWords.shell(id);
    }

    private static String anonymous(OpenTransaction open) {
        return "a transaction of producer " + open.getProducerId();
    }

    private long ageMillis(OpenTransaction open) {
        return nowMillis.getAsLong() - open.getStartTimeMs();
    }
}
