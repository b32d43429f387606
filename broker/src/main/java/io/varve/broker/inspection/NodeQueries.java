// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.inspection;

import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.error.Refusals;
import io.varve.broker.peer.PeerCalls;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.InspectDiskRequest;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.internal.v1.InspectPartitionRequest;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.internal.v1.InspectQuorumRequest;
import io.varve.proto.internal.v1.InspectQuorumResponse;
import io.varve.proto.internal.v1.ReadSettingsRequest;
import io.varve.proto.internal.v1.ReadSettingsResponse;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.QuorumMemberState;
import io.varve.transport.CallFailure;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/** Queries this node directly, and other nodes through their peer ports. Futures complete on any thread. <i>Thread-safe.</i> */
public final class NodeQueries implements LeaderQueries {

    /** An operator wants a quick answer, so a node that takes longer is reported as silent. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** A node that takes longer is listed without its report. The health check finds its real problem elsewhere. */
    private static final Duration REPORT_TIMEOUT = Duration.ofMillis(500);

    /** A live node that misses this makes the cluster unhealthy, so a busy one gets as long as for its heartbeat by default. */
    private static final Duration SURVEY_TIMEOUT = Duration.ofSeconds(3);

    private static final long RECONNECT_MILLIS = 300;

    /** Leaves time to pass over two silent voters. */
    private static final Duration QUORUM_TIMEOUT = Duration.ofSeconds(5);

    private final int nodeId;
    private final LocalNodeState local;
    private final PeerCalls peers;

    public NodeQueries(int nodeId, LocalNodeState local, PeerCalls peers) {
        this.nodeId = nodeId;
        this.local = local;
        this.peers = peers;
    }

    /** The quorum as its leader sees it. If the leader does not answer, the response has an error and another voter's view. */
    public CompletableFuture<DescribeQuorumResponse> quorum() {
        Set<Integer> voters = local.voters();
        // This node may be listed as a voter before it knows of its vote, or after it has lost it.
        List<Integer> others = voters.stream().filter(voter -> voter != nodeId).toList();
        CompletableFuture<DescribeQuorumResponse> seen = voters.contains(nodeId)
                ? local.quorum()
                        .exceptionallyCompose(failure ->
                                others.isEmpty() ? CompletableFuture.failedFuture(failure) : firstAnswer(others))
                : firstAnswer(others);
        return Futures.withBrokerErrors(seen).thenCompose(view -> {
            int leader = view.getLeader();
            if (leader == 0 || isFromLeader(view)) {
                return CompletableFuture.completedFuture(view);
            }
            return inspectQuorum(leader)
                    .exceptionally(failure -> view.toBuilder()
                            .setError(unanswered(leader, "the leader of the metadata quorum", failure))
                            .build());
        });
    }

    /** As {@link #quorum}, but never fails, and completes within a few seconds however many voters are silent. */
    public CompletableFuture<DescribeQuorumResponse> quorumOrError() {
        return quorum().orTimeout(QUORUM_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                .exceptionally(failure -> DescribeQuorumResponse.newBuilder()
                        .setError(silent(nodeId, "no voter described the metadata quorum", failure))
                        .build());
    }

    /** Only the leader tracks contact times, and it always counts itself as reachable. */
    private static boolean isFromLeader(DescribeQuorumResponse quorum) {
        return quorum.getMembersList().stream()
                .anyMatch(member -> member.getNodeId() == quorum.getLeader()
                        && member.getState() == QuorumMemberState.QUORUM_MEMBER_STATE_REACHABLE);
    }

    private CompletableFuture<DescribeQuorumResponse> firstAnswer(List<Integer> voters) {
        int voter = voters.get(0);
        return inspectQuorum(voter)
                .exceptionallyCompose(failure -> voters.size() > 1
                        ? firstAnswer(voters.subList(1, voters.size()))
                        : CompletableFuture.completedFuture(DescribeQuorumResponse.newBuilder()
                                .setError(unanswered(voter, "a voter of the metadata quorum", failure))
                                .build()));
    }

    private CompletableFuture<DescribeQuorumResponse> inspectQuorum(int node) {
        return peers.call(node, InspectQuorumRequest.getDefaultInstance(), InspectQuorumResponse.class, TIMEOUT)
                .thenApply(InspectQuorumResponse::getQuorum);
    }

    @Override
    public CompletableFuture<InspectPartitionResponse> partition(UUID topicId, PartitionImage partition) {
        int leader = partition.leader();
        InspectPartitionRequest request = InspectPartitionRequest.newBuilder()
                .setTopicId(Uuids.toBytes(topicId))
                .setPartition(partition.partition())
                .build();
        CompletableFuture<InspectPartitionResponse> seen = leader == nodeId
                ? local.partition(topicId, partition.partition()).orTimeout(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                : peers.call(leader, request, InspectPartitionResponse.class, TIMEOUT);
        return seen.exceptionally(failure -> LeaderDescriptions.missing(
                unanswered(leader, "the leader of partition " + partition.partition(), failure)));
    }

    /** The settings that a node was started with. Fails with NETWORK_EXCEPTION if the node does not answer. */
    public CompletableFuture<List<ConfigValue>> settings(int node) {
        if (node == nodeId) {
            return CompletableFuture.completedFuture(local.settings());
        }
        return peers.call(node, ReadSettingsRequest.getDefaultInstance(), ReadSettingsResponse.class, TIMEOUT)
                .thenApply(ReadSettingsResponse::getConfigsList)
                .exceptionally(failure -> {
                    throw new BrokerException(
                            silent(node, "the settings of node " + node + " could not be read", failure));
                });
    }

    /** The reports of the nodes that answer, by node id. A node whose directory failed is fenced, but still reports. Never fails. */
    public CompletableFuture<Map<Integer, InspectDiskResponse>> reports(MetadataImage image) {
        List<Integer> nodes =
                ids(image, node -> !node.fenced() || node.liveness().directoryOffline());
        var request = InspectDiskRequest.getDefaultInstance();
        return fanOut(
                nodes,
                node -> peers.call(node, request, InspectDiskResponse.class, REPORT_TIMEOUT),
                local.report(),
                (node, failure) -> {});
    }

    /** Probes every registered node and every voter, whatever the metadata says about it. Never fails. */
    public CompletableFuture<NodeSurvey> survey(MetadataImage image) {
        Set<Integer> nodes = new TreeSet<>(image.brokers().keySet());
        nodes.addAll(local.voters());
        nodes.add(nodeId);
        Map<Integer, Throwable> failures = new ConcurrentSkipListMap<>();
        return fanOut(nodes, node -> surveyReport(image, node), local.report(), failures::put)
                .thenApply(reports -> {
                    Map<Integer, String> errors = new TreeMap<>();
                    failures.forEach((node, failure) -> errors.put(
                            node, beginsWith(failure, "DEADLINE_EXCEEDED") ? NodeSurvey.NO_RESPONSE : text(failure)));
                    return new NodeSurvey(nodeId, reports, errors);
                });
    }

    /** A channel repeats its last error until it has reconnected, so a live node that seems to be down is asked twice. */
    private CompletableFuture<InspectDiskResponse> surveyReport(MetadataImage image, int node) {
        var request = InspectDiskRequest.newBuilder().setAcceptsStarting(true).build();
        if (image.broker(node).filter(b -> !b.fenced() && !b.isStalled()).isEmpty()) {
            return peers.call(node, request, InspectDiskResponse.class, REPORT_TIMEOUT);
        }
        return peers.call(node, request, InspectDiskResponse.class, SURVEY_TIMEOUT)
                .exceptionallyCompose(failure -> beginsWith(failure, "UNAVAILABLE")
                        ? new CompletableFuture<Duration>()
                                .completeOnTimeout(TIMEOUT, RECONNECT_MILLIS, TimeUnit.MILLISECONDS)
                                .thenCompose(timeout -> peers.call(node, request, InspectDiskResponse.class, timeout))
                        : CompletableFuture.failedFuture(failure));
    }

    /** Sends the request to all live nodes, and returns the responses by node id, with {@code own} for this node. Never fails. */
    public <R extends Message> CompletableFuture<Map<Integer, R>> ofLiveNodes(
            MetadataImage image, Message request, R own) {
        List<Integer> nodes = ids(image, node -> node.id() == nodeId || !node.fenced());
        @SuppressWarnings("unchecked") // Generated messages are final classes.
        Class<R> type = (Class<R>) own.getClass();
        return fanOut(nodes, node -> peers.call(node, request, type, TIMEOUT), own, (node, failure) -> {});
    }

    private static List<Integer> ids(MetadataImage image, Predicate<BrokerImage> filter) {
        return image.brokers().values().stream()
                .filter(filter)
                .map(BrokerImage::id)
                .toList();
    }

    private <R extends Message> CompletableFuture<Map<Integer, R>> fanOut(
            Collection<Integer> nodes,
            IntFunction<CompletableFuture<R>> call,
            R own,
            BiConsumer<Integer, Throwable> onFailure) {
        Map<Integer, R> responses = new ConcurrentSkipListMap<>();
        List<CompletableFuture<Void>> calls = nodes.stream()
                .map(id -> (id == nodeId ? CompletableFuture.completedFuture(own) : call.apply(id))
                        .thenAccept(response -> responses.put(id, response))
                        .exceptionally(failure -> {
                            onFailure.accept(id, failure);
                            return null;
                        }))
                .toList();
        return Futures.all(calls).thenApply(done -> responses);
    }

    /** The message of a failed call begins with the name of its status. */
    private static boolean beginsWith(Throwable failure, String prefix) {
        return String.valueOf(BrokerException.unwrap(failure).getMessage()).startsWith(prefix);
    }

    private static String text(Throwable failure) {
        Throwable cause = BrokerException.unwrap(failure);
        if (cause instanceof TimeoutException) {
            return NodeSurvey.NO_RESPONSE;
        }
        return cause.getCause() == null ? String.valueOf(cause.getMessage()) : CallFailure.text(cause.getCause());
    }

    private static Error unanswered(int node, String role, Throwable failure) {
        return silent(node, "node %d, %s, did not respond to this node".formatted(node, role), failure);
    }

    private static Error silent(int node, String message, Throwable failure) {
        return Refusals.of(
                ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                message + ": " + text(failure),
                "check whether the node is alive with varve broker list",
                Map.of("broker", Integer.toString(node)));
    }
}
