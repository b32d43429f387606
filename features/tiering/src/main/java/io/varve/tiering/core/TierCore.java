// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.varve.broker.error.BrokerException;
import io.varve.loop.Ages;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.replication.LocalLog;
import io.varve.replication.RemoteLog;
import io.varve.replication.WriteMode;
import io.varve.storage.EpochEntry;
import io.varve.storage.TimestampOffset;
import io.varve.tiering.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The remote log of one partition in one leader epoch. It decides which operation is due, and runs one at a time (O2): a {@link Claim}, an advance
 * of the log start, an {@link Upload} or a step of a {@link Sweep}. The methods of {@link RemoteLog} are <i>thread-safe</i>; all else is confined to
 * the loop.
 */
final class TierCore implements RemoteLog {
    private static final int TRIMS_MAX = 1024;

    /** A deposed leader learns of its successor within this many attempts, so its lost races are not worth a report. */
    private static final int QUIET_ATTEMPTS = 3;

    /** A sweep that has met a damaged page waits this many of the longest backoffs, because each attempt lists the partition again. */
    private static final int DAMAGE_BACKOFFS = 20;

    private final Tiering node;
    final LocalLog local;
    private final ManifestStore manifests;
    private final RemoteReads reads;
    private final boolean isCompacted;
    private final CompletableFuture<Long> reconciled = new CompletableFuture<>();
    private final List<Trim> trims = new ArrayList<>(0);
    private volatile Status status = Status.UNKNOWN; // volatile: written on the loop, read by the partition
    private volatile UploadTimes uploadTimes = UploadTimes.NONE; // volatile: likewise

    private @Nullable Manifest summary;
    private List<EpochEntry> epochs = List.of();
    private boolean isClaimed;
    private boolean isBusy;

    /** The log start that this leader has committed, or has decided without the store (O8). Every commit carries it. */
    private long decidedStart = -1;

    private Expiry expiry;
    private boolean isExpiryPending;
    private long uploadAtNanos;
    private long requestedEnd;
    private @Nullable Sweep sweep;
    private long sweepUntilOffset = -1;
    private long fullSweepAtNanos;
    private long sweepRetryAtNanos;
    private boolean hasSweepsTurn;
    private int failures;
    private long retryAtNanos;
    private String conflict = "";
    private String error = "";
    private String sweepError = "";

    private record Trim(long offset, long deadlineNanos, CompletableFuture<Void> done) {}

    TierCore(Tiering node, LocalLog local, boolean reconciles) {
        this.node = node;
        this.local = local;
        this.manifests = new ManifestStore(node, local, this::committed);
        this.reads = new RemoteReads(manifests, () -> status.logStartOffset(), this::publish);
        this.isCompacted = local.settings().compaction().enabled();
        this.expiry = Expiry.none(local);
        if (!reconciles || isCompacted) { // O16
            reconciled.complete(NO_RESET);
        }
    }

    void start() {
        long now = node.loop.nowNanos();
        uploadAtNanos = now;
        retryAtNanos = now;
        sweepRetryAtNanos = now;
        // The time is random, so that partitions are also swept if their leaders change more often.
        fullSweepAtNanos = now
                + node.random.nextLong(node.settings.timers().sweepInterval().toNanos());
        poll();
    }

    String name() {
        return local.name();
    }

    /** O28: uploads the records below {@code endOffset} without waiting for the interval. */
    void requestUpload(long endOffset) {
        requestedEnd = Math.max(requestedEnd, Math.min(endOffset, local.endOffset()));
        poll();
    }

    // ---- RemoteLog

    @Override
    public Status status() {
        return status;
    }

    @Override
    public CompletableFuture<Long> reconcile() {
        return reconciled;
    }

    @Override
    public @Nullable ByteBuffer takeProducers() {
        return manifests.resetProducers.getAndSet(null);
    }

    @Override
    public long uploadedBefore(long millis) {
        return uploadTimes.endBefore(millis);
    }

    @Override
    public CompletableFuture<Block> read(long offset, boolean isSequential) {
        return reads.read(offset, isSequential);
    }

    @Override
    public CompletableFuture<Optional<TimestampOffset>> offsetForTimestamp(
            long timestampMillis, long fromOffset, long endOffset) {
        long from = Math.max(fromOffset, status.logStartOffset());
        return from >= endOffset
                ? completedFuture(Optional.empty())
                : node.reader.offsetForTimestamp(manifests.prefix, timestampMillis, from, endOffset);
    }

    @Override
    public CompletableFuture<Void> trim(long offset) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        node.loop.post(() -> {
            long now = node.loop.nowNanos();
            Trim trim =
                    new Trim(offset, now + node.settings.timers().trimTimeout().toNanos(), done);
            if (isClaimed && summary != null && offset <= summary.getLogStartOffset()) {
                done.complete(null);
            } else if (manifests.isClosed()) {
                refuse(trim, "the leader epoch has ended");
            } else if (trims.size() >= TRIMS_MAX) {
                refuse(trim, TRIMS_MAX + " trims are already waiting for the remote store");
            } else if (error.isEmpty() || !trimsWithoutStore(trim)) {
                trims.add(trim);
                poll();
            }
        });
        return done;
    }

    @Override
    public void expire(Ages ages, long localExpiredOffset) {
        Expiry next = new Expiry(ages, localExpiredOffset, local.settings());
        node.loop.post(() -> {
            expiry = next;
            Manifest known = summary;
            if (isClaimed && known != null && local.stableOffset() >= 0) {
                local.hold().remoteExpired(expiry.startWithoutHold(known, local));
                boolean isStoreLate = isExpiryPending || !error.isEmpty();
                if (isCompacted) {
                    decide(local.startOffset()); // O16
                } else if (isStoreLate && expiry.start(known, local) >= known.getEndOffset()) { // O8
                    decide(expiry.start(known, local));
                }
                isExpiryPending = expiry.start(known, local) > known.getLogStartOffset()
                        || (known.getEntriesCount() > 0 && Manifests.isPage(known.getEntries(0)));
            }
            poll();
        });
    }

    @Override
    public void close() {
        node.loop.post(() -> {
            manifests.close();
            node.remove(this);
            takeTrims(Long.MAX_VALUE).forEach(trim -> refuse(trim, "the leader epoch has ended"));
        });
    }

    // ---- choosing the next operation

    /** Starts the most urgent operation that is due, unless one is running. */
    void poll() {
        long now = node.loop.nowNanos();
        while (!trims.isEmpty() && now - trims.get(0).deadlineNanos >= 0) {
            giveUp(trims.remove(0), "the remote store has not answered in time, so the records may not be deleted");
        }
        if (isBusy || manifests.isClosed() || (now - retryAtNanos < 0 && trims.isEmpty())) {
            return;
        }
        Manifest known = summary;
        if (known == null || manifests.isInDoubt()) { // O2
            run(node.urgent, this::claim);
            return;
        }
        long stableOffset = local.stableOffset();
        if (stableOffset < 0) { // O7: everything else needs the lease.
            noteHealthy();
        } else if (!trims.isEmpty() || isExpiryPending || decidedStart > known.getLogStartOffset()) {
            run(node.urgent, this::advanceStart);
        } else if (isUploadDue(known, stableOffset, now)) {
            // A partition that always has something to upload must still delete its expired objects.
            if (!(hasSweepsTurn && isSweepDue(now) && run(node.sweeps, this::sweep))) {
                run(node.uploads, this::upload);
            }
        } else {
            noteHealthy();
            if (isSweepDue(now)) {
                run(node.sweeps, this::sweep);
            }
        }
    }

    private boolean isUploadDue(Manifest known, long stableOffset, long now) {
        if (local.tiering().isCopyDisabled() || (isCompacted && local.tombstoneHorizon() > stableOffset)) {
            return false;
        }
        long end = known.getEndOffset();
        boolean isIntervalDue = now - uploadAtNanos >= 0;
        return (isIntervalDue && (stableOffset > end || (isCompacted && Upload.isOutdated(known, local, node))))
                || Math.min(stableOffset, requestedEnd) > end // O28
                || Upload.hasFullObject(end, stableOffset, local, node); // O3
    }

    private boolean isSweepDue(long now) {
        return local.pinnedOffset() == LocalLog.NOT_PINNED // O28
                && now - sweepRetryAtNanos >= 0
                && (sweep != null || sweepUntilOffset >= 0 || now - fullSweepAtNanos >= 0);
    }

    private boolean run(Tiering.Slots slots, Supplier<CompletableFuture<Void>> operation) {
        if (!slots.take(this)) {
            return false;
        }
        isBusy = true;
        var unused = completedFuture(null)
                .thenCompose(none -> operation.get())
                .whenComplete((none, failure) -> node.loop.post(() -> {
                    isBusy = false;
                    try {
                        if (failure != null && !manifests.isClosed()) {
                            failed(BrokerException.unwrap(failure));
                        }
                    } finally {
                        slots.release();
                    }
                    poll();
                }));
        return true;
    }

    // ---- operations

    private CompletableFuture<Void> claim() {
        return new Claim(manifests, expiry, () -> decidedStart, trimOffset(), !reconciled.isDone())
                .run(
                        found -> {
                            isClaimed &= found.getEndOffset() >= status.endOffset(); // O6
                            if (!isClaimed) { // Readers need no claim.
                                remember(found);
                            }
                        },
                        this::dropClaim)
                .thenAccept(reconciled::complete);
    }

    private void dropClaim() {
        isClaimed = false; // O6
        publish();
    }

    /** O7: commits the log start that trims and retention call for. The sweep then deletes the objects. */
    private CompletableFuture<Void> advanceStart() {
        return manifests.load().thenCompose(next -> {
            Manifest before = next.build();
            Manifests.advanceStart(next, wantedStart(next));
            return inlineFirstPage(next).thenCompose(none -> {
                Manifests.advanceStart(next, wantedStart(next));
                return (next.build().equals(before) ? CompletableFuture.<Void>completedFuture(null) : commit(next))
                        .thenRun(() -> {
                            isExpiryPending = false;
                            noteHealthy();
                        });
            });
        });
    }

    private long wantedStart(Manifest.Builder manifest) {
        long requested = Math.max(decidedStart, trimOffset());
        return local.stableOffset() < 0 ? requested : Math.max(requested, expiry.start(manifest, local)); // O7
    }

    /** Retention expires single objects, so it needs the oldest ones in the manifest. A page that is lost can still expire as a whole. */
    private CompletableFuture<Void> inlineFirstPage(Manifest.Builder manifest) {
        if (manifest.getEntriesCount() == 0 || !Manifests.isPage(manifest.getEntries(0))) {
            return completedFuture(null);
        }
        return manifests.page(manifest.getEntries(0)).handle((objects, failure) -> {
            if (failure == null) {
                long start = manifest.getLogStartOffset();
                Manifests.replace(
                        manifest,
                        0,
                        1,
                        objects.stream()
                                .filter(object -> object.getEndOffset() > start)
                                .toList());
                sweepUntilOffset = Math.max(sweepUntilOffset, start);
            }
            return null;
        });
    }

    private CompletableFuture<Void> upload() {
        long now = node.loop.nowNanos();
        hasSweepsTurn = true;
        return manifests.load().thenCompose(draft -> {
            Manifests.advanceStart(draft, isCompacted ? local.startOffset() : decidedStart);
            boolean isRequested = requestedEnd > draft.getEndOffset();
            Upload upload = new Upload(manifests, draft, now - uploadAtNanos >= 0, isRequested, () -> !trims.isEmpty());
            return upload.run()
                    .thenCompose(isReady -> {
                        if (!isReady) { // The log has changed, so the next tick decides again.
                            retryAtNanos = node.loop.nowNanos() + node.backoffNanos(1);
                            return completedFuture(null);
                        }
                        return commit(draft);
                    })
                    .thenRun(() -> {
                        if (upload.hasEndedInterval()) {
                            uploadAtNanos = now + node.settings.uploadInterval().toNanos();
                        }
                        if (upload.leavesOrphans()) {
                            sweepUntilOffset = Sweep.EVERYTHING;
                        }
                        noteHealthy();
                    });
        });
    }

    /** A failed sweep is reported, but does not delay uploads: a missing page or a missing permission to delete is no reason to fill the disk. */
    private CompletableFuture<Void> sweep() {
        hasSweepsTurn = false;
        if (sweep == null) {
            if (node.loop.nowNanos() - fullSweepAtNanos >= 0) {
                fullSweepAtNanos = node.loop.nowNanos()
                        + node.settings.timers().sweepInterval().toNanos();
                sweepUntilOffset = Sweep.EVERYTHING;
            }
            sweep = new Sweep(manifests, sweepUntilOffset, () -> !trims.isEmpty());
            sweepUntilOffset = -1;
        }
        Sweep current = sweep;
        return current.step().handle((none, failure) -> {
            sweep = failure != null || current.isFinished() ? null : current;
            if (failure != null) {
                sweepUntilOffset = Math.max(sweepUntilOffset, current.untilOffset);
                Throwable cause = BrokerException.unwrap(failure);
                sweepRetryAtNanos = node.loop.nowNanos()
                        + node.settings.timers().backoffMax().toNanos()
                                * (StoreException.isDamage(cause) ? DAMAGE_BACKOFFS : 1);
                sweepError = manifests.describe(cause);
            } else if (current.isFinished()) {
                sweepError = "";
            }
            publish();
            return null;
        });
    }

    private CompletableFuture<Void> commit(Manifest.Builder next) {
        Manifests.advanceStart(next, decidedStart);
        return manifests.commit(next);
    }

    // ---- outcomes

    private void committed(Manifest manifest) {
        long start = manifest.getLogStartOffset();
        if (summary != null && start > summary.getLogStartOffset()) {
            sweepUntilOffset = Math.max(sweepUntilOffset, start - 1);
        }
        decidedStart = Math.max(decidedStart, start);
        retryAtNanos = node.loop.nowNanos(); // A trim does not wait for the backoff.
        isClaimed = true;
        conflict = "";
        remember(manifest);
        takeTrims(start).forEach(trim -> trim.done.complete(null));
    }

    private void remember(Manifest manifest) {
        summary = Manifests.summary(manifest);
        epochs = Manifests.epochs(manifest);
        uploadTimes = new UploadTimes(manifest.getEntriesList(), local.startOffset());
        publish();
    }

    private void decide(long start) {
        decidedStart = Math.max(decidedStart, start);
        publish();
    }

    /** A claim alone proves nothing, because a store can accept a manifest and refuse data. */
    private void noteHealthy() {
        if (failures > 0) {
            failures = 0;
            error = "";
            publish();
        }
    }

    private void failed(Throwable cause) {
        manifests.doubt(); // O2
        retryAtNanos = node.loop.nowNanos() + node.backoffNanos(++failures);
        if (cause instanceof Claim.Conflict found) {
            isClaimed = false; // O4
            error = "";
            if (found.kind != Claim.Conflict.Kind.FENCED || failures > QUIET_ATTEMPTS) {
                conflict = found.kind == Claim.Conflict.Kind.UNDECIDED ? "" : String.valueOf(found.getMessage());
                // O5: a leader that does not know the remote end could reuse its offsets.
                if (found.kind != Claim.Conflict.Kind.UNREADABLE) {
                    reconciled.complete(NO_RESET);
                }
            }
        } else if (cause instanceof StoreException store
                && store.kind() == StoreException.Kind.CONDITION_FAILED
                && failures <= QUIET_ATTEMPTS) {
            publish();
            return;
        } else {
            error = manifests.describe(cause);
        }
        publish();
        String why = error.isEmpty() ? String.valueOf(cause.getMessage()) : error;
        takeTrims(Long.MAX_VALUE).forEach(trim -> giveUp(trim, why));
    }

    private void publish() {
        Manifest known = summary;
        String problem = !error.isEmpty() ? error : sweepError.isEmpty() ? reads.damage() : sweepError;
        status = known == null
                ? new Status(-1, -1, 0, List.of(), false, conflict, problem)
                : new Status(
                        Math.max(decidedStart, known.getLogStartOffset()),
                        known.getEndOffset(),
                        Manifests.sizeBytes(known.getEntriesList()),
                        epochs,
                        isClaimed,
                        conflict,
                        problem);
    }

    // ---- trims

    private long trimOffset() {
        return trims.stream().mapToLong(Trim::offset).max().orElse(-1);
    }

    private List<Trim> takeTrims(long upToOffset) {
        List<Trim> taken =
                trims.stream().filter(trim -> trim.offset <= upToOffset).toList();
        trims.removeIf(trim -> trim.offset <= upToOffset);
        return taken;
    }

    private void giveUp(Trim trim, String why) {
        if (!trimsWithoutStore(trim)) {
            refuse(trim, why);
        }
    }

    /** O20: a mirror goes on without the store if its source has deleted all that the manifest lists. */
    private boolean trimsWithoutStore(Trim trim) {
        boolean trims = isClaimed && local.mode() == WriteMode.MIRROR && trim.offset >= status.endOffset();
        if (trims) {
            decide(trim.offset);
            trim.done.complete(null);
        }
        return trims;
    }

    private static void refuse(Trim trim, String why) {
        trim.done.completeExceptionally(new StoreException(StoreException.Kind.UNAVAILABLE, why));
    }
}
