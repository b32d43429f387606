// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.check;

import com.google.protobuf.ByteString;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.PeerCalls;
import io.varve.broker.state.ClusterState;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourceState;
import io.varve.mirror.link.LinkDescriptions;
import io.varve.mirror.source.BlockingSource;
import io.varve.mirror.source.KafkaSources;
import io.varve.proto.internal.v1.MirrorProbeFailure;
import io.varve.proto.internal.v1.ProbeMirrorSourceRequest;
import io.varve.proto.internal.v1.ProbeMirrorSourceResponse;
import io.varve.proto.v1.CheckMirrorRequest;
import io.varve.proto.v1.CheckMirrorResponse;
import io.varve.proto.v1.ErrorReason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks a source for a link that need not exist. The node that gets the request surveys the source, and every node probes every broker. Each of
 * these tasks has a thread and a client of its own, which end with it. <i>Thread-safe.</i>
 */
public final class LinkCheck {
    private static final int CHECKS_MAX = 2;
    private static final int PROBES_MAX = 4;
    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(55);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(35);
    private static final Duration PEER_TIMEOUT = PROBE_TIMEOUT.plusSeconds(5);

    /** The shortest of this many round trips counts, because a busy broker delays single ones. */
    private static final int ROUND_TRIPS = 3;

    private final KafkaSources sources;
    private final PeerCalls peers;
    private final Supplier<MetadataImage> image;
    private final IntSupplier maxBatchBytes;
    private final Supplier<NewTopicSpec> topicDefaults;
    private final LongSupplier freeBytes;
    private final ClusterState state;
    private final ThreadFactory threads = new DefaultThreadFactory("mirror-check", true);
    private final Semaphore checks = new Semaphore(CHECKS_MAX);
    private final Semaphore probes = new Semaphore(PROBES_MAX);

    /** @param freeBytes returns the free space in this node's data directory */
    public LinkCheck(
            KafkaSources sources,
            PeerCalls peers,
            Supplier<MetadataImage> image,
            IntSupplier maxBatchBytes,
            Supplier<NewTopicSpec> topicDefaults,
            LongSupplier freeBytes,
            ClusterState state) {
        this.state = state;
        this.topicDefaults = topicDefaults;
        this.sources = sources;
        this.peers = peers;
        this.image = image;
        this.maxBatchBytes = maxBatchBytes;
        this.freeBytes = freeBytes;
    }

    /**
     * Runs the check. What is wrong with the source is a finding in the response.
     *
     * @param request with settings. The caller has authorized and validated it.
     */
    public CompletableFuture<CheckMirrorResponse> check(CheckMirrorRequest request) {
        MetadataImage local = image.get();
        String name = request.getName();
        LinkSpec spec = LinkDescriptions.spec(request.getSettings());
        String clusterId = local.link(name).map(MirrorLink::sourceClusterId).orElse(null);
        return onThread(checks, name, spec.bootstrap(), clusterId, CHECK_TIMEOUT, source -> {
            Answer<SourceMetadata> metadata = source.await(source.calls.metadata(null));
            if (!metadata.isOk()) {
                SourceFailure failure = metadata.failure();
                String message = "on node " + peers.self() + ", " + failure.message();
                return CheckMirrorResponse.newBuilder()
                        .addProblems(Findings.of(failure.reason().name(), "node=" + peers.self(), message, ""))
                        .build();
            }
            var probe = ProbeMirrorSourceRequest.newBuilder()
                    .setLink(name)
                    .setCluster(spec.cluster())
                    .addAllBootstrap(spec.bootstrap())
                    .setSourceClusterId(metadata.value().clusterId())
                    .build();
            return new SourceSurvey(source, metadata.value(), local, name, spec, maxBatchBytes.getAsInt())
                    .run(probeFromAllNodes(local, probe), topicDefaults.get());
        });
    }

    private Map<Integer, CompletableFuture<ProbeMirrorSourceResponse>> probeFromAllNodes(
            MetadataImage local, ProbeMirrorSourceRequest request) {
        Map<Integer, CompletableFuture<ProbeMirrorSourceResponse>> nodes = new TreeMap<>();
        nodes.put(peers.self(), probe(request));
        for (BrokerImage node : local.brokers().values()) {
            nodes.computeIfAbsent(
                    node.id(),
                    id -> node.fenced() || node.isStalled()
                            ? CompletableFuture.failedFuture(
                                    new PeerCalls.Unreachable(node.fenced() ? "it is fenced" : "it is stalled", null))
                            : peers.call(id, request, ProbeMirrorSourceResponse.class, PEER_TIMEOUT));
        }
        return nodes;
    }

    /** Serves {@code MirrorProbeService}: connects to the source with this node's source file, and then to every broker. */
    public CompletableFuture<ProbeMirrorSourceResponse> probe(ProbeMirrorSourceRequest request) {
        return onThread(
                probes,
                request.getLink(),
                request.getBootstrapList(),
                request.getSourceClusterId(),
                PROBE_TIMEOUT,
                source -> {
                    var response = ProbeMirrorSourceResponse.newBuilder().setFreeBytes(freeBytes.getAsLong());
                    Answer<SourceMetadata> metadata = source.await(source.calls.metadata(List.of()));
                    if (!metadata.isOk()) {
                        return response.addFailures(toProto(metadata.failure())).build();
                    }
                    var trips = metadata.value().brokers().stream()
                            .map(broker -> roundTrip(source, broker.id(), ROUND_TRIPS))
                            .toList();
                    for (var trip : trips) {
                        Answer<Long> millis = source.await(trip);
                        if (millis.isOk()) {
                            response.setRoundTripMs(Math.max(response.getRoundTripMs(), millis.value()));
                        } else {
                            response.addFailures(toProto(millis.failure()));
                        }
                    }
                    state.kinds().stream()
                            .filter(kind -> request.getCluster() && kind.isSealed())
                            .map(kind -> source.await(SourceState.read(
                                    source.calls, request.getSourceClusterId(), state, kind, ByteString.EMPTY)))
                            .filter(page -> !page.isOk())
                            .forEach(page -> response.addFailures(toProto(page.failure())));
                    return response.build();
                });
    }

    private static CompletableFuture<Answer<Long>> roundTrip(BlockingSource source, int broker, int trips) {
        long startNanos = System.nanoTime();
        return source.calls.probe(broker).thenCompose(answer -> {
            long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
            return !answer.isOk() || trips == 1
                    ? CompletableFuture.completedFuture(answer.map(clusterId -> millis))
                    : roundTrip(source, broker, trips - 1)
                            .thenApply(rest -> rest.map(other -> Math.min(millis, other)));
        });
    }

    private static MirrorProbeFailure toProto(SourceFailure failure) {
        return MirrorProbeFailure.newBuilder()
                .setReason(failure.reason().name())
                .setMessage(failure.message())
                .build();
    }

    private <T> CompletableFuture<T> onThread(
            Semaphore slots,
            String link,
            List<String> bootstrap,
            @Nullable String clusterId,
            Duration timeout,
            Function<BlockingSource, T> task) {
        if (!slots.tryAcquire()) {
            return CompletableFuture.failedFuture(new BrokerException(
                    ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                    "node " + peers.self() + " is busy with other checks of sources",
                    "try again in a minute"));
        }
        var timedOut = new BrokerException(
                ErrorReason.ERROR_REASON_SOURCE_UNAVAILABLE,
                "the source did not answer all requests of the check within " + timeout.toSeconds() + " s",
                "check the source's health and the network, or select fewer topics and groups");
        Supplier<T> work = () -> {
            try (var source = new BlockingSource(sources.open(link, bootstrap, clusterId), timeout, timedOut)) {
                return task.apply(source);
            } finally {
                slots.release();
            }
        };
        return CompletableFuture.supplyAsync(
                work, runnable -> threads.newThread(runnable).start());
    }
}
