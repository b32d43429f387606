// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.loop.Loop;
import io.varve.metadata.Controller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ClusterCopy;
import io.varve.proto.v1.DescribeRestoresRequest;
import io.varve.proto.v1.DescribeRestoresResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListRemotePrefixesRequest;
import io.varve.proto.v1.ListRemotePrefixesResponse;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.PurgeRemotePrefixResponse;
import io.varve.proto.v1.RestoreClusterStateRequest;
import io.varve.proto.v1.RestoreClusterStateResponse;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.tiering.store.ObjectStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The backups of one node. Every node loads the compacted partitions that it leads, and can list prefixes and begin a restore. Only the active
 * controller writes checkpoints, purges and advances restores, so only it answers {@link #describe} and {@link #purge}. Futures fail with a
 * {@link BrokerException}. <i>Thread-safe.</i>
 */
public final class Backups implements AutoCloseable {
    /** Each list or plan holds the keys of all checkpoints in memory. */
    private static final int SURVEYS_MAX = 2;

    private static final int FORGOTTEN_AT_ONCE = 100;

    /**
     * What the node reports about its backups. A warning is one sentence, or empty.
     *
     * @param checkpointAgeMillis the age of the last complete round of checkpoints; 0 unless this node is the active controller
     */
    public record Status(long checkpointAgeMillis, String checkpointWarning, String restoreWarning) {
        public static final Status NONE = new Status(0, "", "");
    }

    /**
     * The points from which the whole cluster can be restored (O22). A time is in milliseconds since the Unix epoch, and 0 if there is no such point.
     *
     * @param writer empty until this controller has read its points from the store
     * @param obstacle what holds both points back; empty if nothing does
     * @param cutObstacle why the newest restorable point is not consistent; empty if it is, or if an earlier controller wrote it
     * @param omitted by kind of state, why the newest restorable point lacks it
     * @param isFailing whether the obstacle is a failure, and not an upload in progress
     * @param prefixes the uploaded topics of that point; null if an earlier controller wrote it
     * @param partialQueues the queues of which that point has only a part of the state (Q24)
     */
    public record Protection(
            String writer,
            long restorableMillis,
            long consistentMillis,
            String obstacle,
            String cutObstacle,
            Map<String, String> omitted,
            boolean isFailing,
            @Nullable Set<RemotePrefix> prefixes,
            Set<String> partialQueues) {}

    /** The work of one term as the active controller. */
    private record Duties(Checkpointer checkpointer, Purger purger, Restorer restorer) {}

    private final Bucket bucket;
    private final BackupPort port;
    private final RandomGenerator random;
    private final RestoreLoader loader;
    private final FinalBackups finalBackups;
    private @Nullable Duties duties;
    private int surveys;
    private volatile Status status = Status.NONE; // volatile: written by the loop, read by any thread

    /** @param random makes the ids of restored topics, which no other cluster may make too; it is used only on the loop */
    public Backups(Loop loop, ObjectStore store, BackupSettings settings, BackupPort port, RandomGenerator random) {
        this.bucket = new Bucket(loop, store, settings);
        this.port = port;
        this.random = random;
        this.finalBackups = new FinalBackups(bucket, port, random);
        this.loader = new RestoreLoader(bucket, port);
        loop.post(this::tick);
    }

    private void tick() {
        if (bucket.isClosed()) {
            return;
        }
        bucket.loop.schedule(TimeUnit.MILLISECONDS.toNanos(bucket.settings.tickMillis()), this::tick);
        loader.tick();
        if (!port.isActiveController()) {
            duties = null;
            status = new Status(0, "", loader.warning());
            return;
        }
        Duties now = duties();
        now.checkpointer().tick();
        now.purger().tick();
        now.restorer().tick();
        status = new Status(
                now.checkpointer().ageMillis(),
                now.checkpointer().warning(),
                loader.warning().isEmpty() ? now.restorer().warning() : loader.warning());
    }

    private Duties duties() {
        if (duties == null) {
            duties = new Duties(
                    new Checkpointer(bucket, port, random),
                    new Purger(bucket, port),
                    new Restorer(bucket, port, random));
        }
        return duties;
    }

    static void requireActiveController(BackupPort port) {
        if (!port.isActiveController()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_NOT_CONTROLLER,
                    "node " + port.nodeId() + " is not the active controller",
                    "try again soon");
        }
    }

    /** Answers from memory, and only on the active controller. The points advance only with {@code backup.enable}. */
    public CompletableFuture<Protection> protection() {
        return onLoop(() -> {
            requireActiveController(port);
            return CompletableFuture.completedFuture(duties().checkpointer().protection());
        });
    }

    CompletableFuture<ClusterCopy.Builder> assess() {
        return protection()
                .thenApply(points ->
                        BackupGaps.of(port.image(), points, bucket.loop.nowMillis(), bucket.settings.staleMillis()));
    }

    public Status status() {
        return status;
    }

    public CompletableFuture<ListRemotePrefixesResponse> list(ListRemotePrefixesRequest request) {
        return survey(() -> new Catalog(bucket, port).list(request));
    }

    public CompletableFuture<RestoreTopicsResponse> restore(RestoreTopicsRequest request) {
        return survey(() -> new RestorePlan(bucket, port, random, request).run());
    }

    public CompletableFuture<RestoreClusterStateResponse> restoreState(
            RestoreClusterStateRequest request, List<String> callerSerials) {
        return survey(() -> ClusterRestore.step(bucket, port, request, callerSerials));
    }

    public CompletableFuture<DescribeRestoresResponse> describe(DescribeRestoresRequest request) {
        return onLoop(() -> {
            boolean isRunning = request.getTopicsList().stream()
                    .anyMatch(name -> port.image()
                            .topic(name)
                            .map(TopicImage::isRestoring)
                            .orElse(true));
            return (isRunning ? bucket.after(2 * bucket.settings.tickMillis()) : Bucket.done()).thenApply(waited -> {
                requireActiveController(port);
                return DescribeRestoresResponse.newBuilder()
                        .addAllRestores(request.getTopicsList().stream()
                                .map(duties().restorer()::progress)
                                .toList())
                        .build();
            });
        });
    }

    public CompletableFuture<PurgeRemotePrefixResponse> purge(PurgeRemotePrefixRequest request) {
        return onLoop(() -> {
            requireActiveController(port);
            return duties().purger().purge(request.getId());
        });
    }

    /** See {@link io.varve.broker.admin.FinalBackup#complete}. */
    public CompletableFuture<Map<String, String>> beforeDeletion(List<TopicImage> topics, Duration limit) {
        return onLoop(() -> finalBackups.complete(topics, limit));
    }

    /** Answers a purge with {@code forget}, on any node. It needs no store, because it is the way out when the store is lost (O1). */
    public static CompletableFuture<PurgeRemotePrefixResponse> forget(
            MetadataImage image, Controller controller, String id) {
        Set<RemotePrefix> removed = image.removedPrefixes().keySet();
        Set<RemotePrefix> selected = id.isEmpty() ? removed : Set.of(Catalog.parse(id));
        if (!removed.containsAll(selected)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                    "the cluster has no deleted prefix " + Catalog.parse(id));
        }
        return Futures.all(selected.stream()
                        .limit(FORGOTTEN_AT_ONCE)
                        .map(controller::forgetPrefix)
                        .toList())
                .thenApply(forgotten -> PurgeRemotePrefixResponse.newBuilder()
                        .setDone(forgotten.size() == selected.size())
                        .build());
    }

    private <T> CompletableFuture<T> survey(Supplier<CompletableFuture<T>> work) {
        return onLoop(() -> {
            if (surveys == SURVEYS_MAX) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                        "this node is already listing the remote store for " + SURVEYS_MAX
                                + " requests, which is its limit",
                        "try again when they have ended");
            }
            surveys++;
            return Bucket.done().thenCompose(start -> work.get()).whenComplete((result, failure) -> surveys--);
        });
    }

    private <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<T>> work) {
        return Bucket.done()
                .thenComposeAsync(started -> work.get(), bucket.loop::post)
                .exceptionally(failure -> {
                    throw new BrokerException(Bucket.errorOf(failure));
                });
    }

    /** Calls of the store that are in flight may still take effect. */
    @Override
    public void close() {
        bucket.close();
    }
}
