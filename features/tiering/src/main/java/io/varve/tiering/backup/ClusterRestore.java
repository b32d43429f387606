// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static io.varve.broker.state.RestoreMarker.CONSISTENT;
import static io.varve.broker.state.RestoreMarker.COPY;
import static io.varve.broker.state.RestoreMarker.FINISHED;
import static io.varve.broker.state.RestoreMarker.LOST;
import static io.varve.broker.state.RestoreMarker.PENDING;
import static io.varve.broker.state.RestoreMarker.POINT;
import static io.varve.broker.state.RestoreMarker.TIME;
import static io.varve.broker.state.RestoreMarker.WRITER;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.ClientText;
import io.varve.broker.state.AccessState;
import io.varve.broker.state.Omission;
import io.varve.broker.state.RestoreMarker;
import io.varve.broker.state.StateKind;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.tiering.v1.ClusterPoint;
import io.varve.proto.tiering.v1.ListedPoint;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.RestoreClusterStateRequest;
import io.varve.proto.v1.RestoreClusterStateResponse;
import io.varve.proto.v1.RestoreSource;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.tiering.format.Keys;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * One request's part in restoring the state of a cluster (O26). All progress is in the {@link RestoreMarker}. <i>Confined to the loop.</i>
 *
 * <ol>
 *   <li>{@link #describe} lists the kinds of state for the plan.
 *   <li>{@link #begin} copies the point, records the choice, and imports what precedes the topics, which {@link Restorer} then restores.
 *   <li>{@link #importPages} imports one page of the other kinds for each request.
 *   <li>{@link #finish} enables the backup, records the end, and deletes the copy of the point.
 * </ol>
 */
record ClusterRestore(Bucket bucket, BackupPort port, RestoreNotes notes, boolean force, List<String> callerSerials) {
    private static final String REPEAT = "repeat varve remote restore --cluster --execute with its earlier options";

    /** How far the restore has come, which follows from the marker and the topics. */
    private enum Phase {
        NONE,
        /** The marker names a point, but no restored topic exists. */
        CHOSEN,
        /** Some topics are being restored. */
        TOPICS,
        /** The topics are restored, and the state follows. */
        STATE,
        FINISHED
    }

    /** What became of one page. Every outcome but the first has a note, and leaves its kind pending. */
    private enum PageOutcome {
        IMPORTED,
        /** It is damaged, or this node lacks its key. */
        UNREADABLE,
        /** C5 */
        REVOKES_CALLER,
        /** C4: another attempt could import more of the users and ACLs. */
        WITHHELD,
        /** It kept failing, and the request is forced. */
        GIVEN_UP
    }

    private RestoreMarker marker() {
        return RestoreMarker.of(port.image());
    }

    private Phase phase() {
        if (marker().has(FINISHED)) {
            return Phase.FINISHED;
        } else if (!marker().has(POINT)) {
            return Phase.NONE;
        } else if (hasTopic(TopicImage::isRestoring)) {
            return Phase.TOPICS;
        }
        return hasTopic(topic -> topic.restore().isPresent()) ? Phase.STATE : Phase.CHOSEN;
    }

    private boolean hasTopic(Predicate<TopicImage> test) {
        return port.image().topics().all().stream().anyMatch(test);
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, otherwise, REPEAT);
        }
    }

    /** Waits until this node has the marker's latest changes, which another node may have made. */
    CompletableFuture<Void> catchUp() {
        return bucket.onLoop(port.controller().probe())
                .thenAccept(isCurrent -> require(isCurrent, "the metadata of node " + port.nodeId() + " is behind"));
    }

    /** Whether an earlier request has chosen the point. Deleting all topics of an unfinished restore allows another choice. */
    boolean isBegun() {
        return switch (phase()) {
            case NONE, CHOSEN -> false;
            case TOPICS, STATE, FINISHED -> true;
        };
    }

    /** Returns the point of the restore that was begun. Once that has finished, the point has no topics, so that deleted ones stay deleted. */
    CompletableFuture<RestorePoint> resume(RestoreSource source) {
        RestoreMarker marker = marker();
        String writer = marker.get(WRITER);
        boolean isCut = marker.has(CONSISTENT);
        require(
                source.getConsistent() == isCut && List.of("", writer).contains(source.getWriter()),
                "a cluster is restored only once, and this one began with --from " + writer
                        + (isCut ? " and with" : " and without") + " --consistent");
        var listed = ListedPoint.newBuilder()
                .setTimeMs(Long.parseLong(marker.get(TIME)))
                .setReached(true)
                .build();
        return marker.has(FINISHED)
                ? completedFuture(
                        new RestorePoint(bucket, writer, "", listed, ClusterPoint.getDefaultInstance(), isCut))
                : RestorePoint.open(bucket, writer, copyOf(marker), listed, isCut);
    }

    private static String copyOf(RestoreMarker marker) {
        return marker.get(COPY) + marker.get(TIME) + "-";
    }

    /** Returns the marker of the restore that was begun, or else the one with which it would begin. */
    RestoreMarker planned(RestorePoint point, RandomGenerator random) {
        if (!point.keys().startsWith(Keys.CLUSTERS)) {
            return marker();
        }
        Map<String, String> fields = new TreeMap<>(Map.of(POINT, point.keys(), WRITER, point.writer()));
        fields.put(TIME, Long.toString(point.listed().getTimeMs()));
        fields.put(CONSISTENT, point.isCut() ? "true" : "");
        fields.put(COPY, marker().fields().getOrDefault(COPY, "restores/" + Long.toHexString(random.nextLong()) + "/"));
        point.content().getPagesMap().keySet().stream()
                .filter(name -> port.state().kind(name).isEmpty())
                .forEach(name -> fields.put(LOST + name, "only a later release can read it"));
        for (StateKind kind : port.state().kinds()) {
            int pages = point.content().getPagesOrDefault(kind.name(), 0);
            String why = ClientText.escaped(point.listed().getOmittedOrDefault(kind.name(), "no reason given"), 150);
            fields.put(
                    (pages > 0 ? PENDING : LOST) + kind.name(),
                    pages > 0 ? Integer.toString(kind.isBulk() ? pages : 1) : "not in the backup (" + why + ")");
        }
        return new RestoreMarker(fields);
    }

    /** Access comes last, because applications reconnect as soon as their users exist. Once the restore has finished, clients change the bulk kinds. */
    private List<StateKind> pending(RestoreMarker marker) {
        return port.state().kinds().stream()
                .filter(kind -> marker.has(PENDING + kind.name()) && !(kind.isBulk() && marker.has(FINISHED)))
                .sorted(Comparator.comparing(StateKind::isSealed))
                .toList();
    }

    /** Lists what is yet to be imported, and notes what cannot be, so that the plan already shows a wrong key. */
    CompletableFuture<Void> describe(RestoreMarker marker, RestoreTopicsResponse.Builder plan) {
        marker.fields().forEach((field, why) -> {
            if (field.startsWith(LOST)
                    && pending(marker).stream().noneMatch(kind -> field.equals(LOST + kind.name()))) {
                noteKind(field.substring(LOST.length()), why);
            }
        });
        return bucket.each(pending(marker), 1, kind -> {
            plan.addPendingStateBuilder().setKind(kind.name()).setPages(pages(marker, kind));
            return read(marker, kind, 0);
        });
    }

    private static int pages(RestoreMarker marker, StateKind kind) {
        return Integer.parseInt(marker.get(PENDING + kind.name()));
    }

    /** Copies the point, which a running source soon deletes, records the choice, and imports what precedes the topics. Returns the copy. */
    CompletableFuture<RestorePoint> begin(RestorePoint point, RestoreMarker planned) {
        Predicate<StateKind> isEarly = kind -> kind.stage() == StateKind.Stage.BEFORE_TOPICS && !kind.isSealed();
        return copyPoint(point.writer(), planned)
                .thenCompose(copied -> recordChoice(planned))
                .thenCompose(recorded -> importPages(isEarly, 0))
                .thenApply(imported -> new RestorePoint(
                        bucket, point.writer(), copyOf(marker()), point.listed(), point.content(), point.isCut()));
    }

    private CompletableFuture<Void> copyPoint(String writer, RestoreMarker planned) {
        String origin = planned.get(POINT);
        Function<String, CompletableFuture<?>> copy = key -> !key.startsWith(origin)
                ? Bucket.done()
                : bucket.call(store -> store.copy(key, copyOf(planned) + key.substring(origin.length())));
        return isBegun() ? Bucket.done() : bucket.walk(Keys.cluster(writer), object -> copy.apply(object.key()));
    }

    private CompletableFuture<Void> recordChoice(RestoreMarker planned) {
        return (isBegun() ? Bucket.done() : mark(true, planned.fields()))
                .thenRun(() -> require(marker().get(POINT).equals(planned.get(POINT)), "another restore has begun"));
    }

    static CompletableFuture<RestoreClusterStateResponse> step(
            Bucket bucket, BackupPort port, RestoreClusterStateRequest request, List<String> callerSerials) {
        var restore = new ClusterRestore(bucket, port, new RestoreNotes(), request.getForce(), callerSerials);
        return restore.catchUp()
                .thenCompose(current -> restore.step(request.getKind(), request.getPage()))
                .thenApply(done -> RestoreClusterStateResponse.newBuilder()
                        .addAllNotes(restore.notes.list())
                        .build());
    }

    private CompletableFuture<Void> step(String name, int page) {
        boolean isDue = switch (phase()) {
            case NONE -> false;
            case TOPICS -> force;
            case CHOSEN, STATE, FINISHED -> true;
        };
        require(isDue, "the cluster's state cannot be restored before its topics");
        return name.isEmpty() ? finish() : importPages(kind -> kind.name().equals(name), page);
    }

    /** A kind stays pending until one attempt has imported all its pages. */
    private CompletableFuture<Void> importPages(Predicate<StateKind> kinds, int page) {
        RestoreMarker marker = marker();
        long deadlineMillis = bucket.nowMillis() + bucket.settings.groupTimeoutMillis();
        return bucket.each(pending(marker).stream().filter(kinds).toList(), 1, kind -> {
            require(page >= 0 && page < pages(marker, kind), "the state " + kind.name() + " has no page " + page);
            return read(marker, kind, page)
                    .thenCompose(entries -> entries.isEmpty()
                            ? completedFuture(PageOutcome.UNREADABLE)
                            : put(kind, entries.get(), deadlineMillis))
                    .thenCompose(outcome -> {
                        boolean isImported = outcome == PageOutcome.IMPORTED;
                        // Page 0 begins another attempt.
                        boolean isWhole = isImported && (page == 0 || !marker.has(LOST + kind.name()));
                        Map<String, String> changes = new TreeMap<>();
                        changes.put(LOST + kind.name(), isWhole ? "" : "a page could not be imported");
                        if (isWhole && page == pages(marker, kind) - 1) {
                            changes.put(PENDING + kind.name(), "");
                        }
                        return marker().has(PENDING + kind.name()) ? mark(false, changes) : Bucket.done();
                    });
        });
    }

    /** Returns empty, with a note, if the page is damaged or this node lacks its key. It prefers the original, which an operator may have repaired. */
    private CompletableFuture<Optional<List<StateEntry>>> read(RestoreMarker marker, StateKind kind, int number) {
        Function<String, CompletableFuture<StatePage>> page =
                keys -> ClusterBackup.page(bucket, keys, kind.name(), number);
        return page.apply(marker.get(POINT))
                .exceptionallyCompose(failure -> Bucket.ifReadable(page.apply(copyOf(marker)))
                        .thenApply(copy -> copy.orElseThrow(() -> new BrokerException(Bucket.errorOf(failure)))))
                .thenApply(found -> Optional.of(port.state().open(kind, found, marker.get(POINT))))
                .exceptionally(failure -> {
                    Error error = Bucket.errorOf(failure);
                    if (error.getReason() != ErrorReason.ERROR_REASON_REMOTE_OBJECT_DAMAGED
                            && error.getReason() != ErrorReason.ERROR_REASON_INVALID_CONFIG) {
                        throw new BrokerException(error);
                    }
                    noteKind(
                            kind.name(),
                            error.getMessage() + (error.getHint().isEmpty() ? "" : "; " + error.getHint()));
                    return Optional.empty();
                });
    }

    private CompletableFuture<PageOutcome> put(StateKind kind, List<StateEntry> entries, long deadlineMillis) {
        if (!pending(marker()).contains(kind)) {
            return completedFuture(PageOutcome.IMPORTED);
        }
        for (String serial : callerSerials) { // C5
            if (entries.stream().anyMatch(entry -> entry.getKey().equals(AccessState.REVOKED + serial))) {
                noteKind(
                        kind.name(),
                        "the backup revokes your certificate " + serial + "; repeat the command with another login");
                return completedFuture(PageOutcome.REVOKES_CALLER);
            }
        }
        return bucket.onLoop(completedFuture(entries).thenCompose(all -> kind.put(all, "")))
                .thenApply(omitted -> noteOmissions(kind, omitted))
                // The coordinators of a new cluster are still loading, so a failure is retried.
                .exceptionallyCompose(failure -> bucket.nowMillis() < deadlineMillis && !bucket.isClosed()
                        ? bucket.after(bucket.settings.tickMillis())
                                .thenCompose(later -> put(kind, entries, deadlineMillis))
                        : completedFuture(giveUp(kind, failure)));
    }

    private PageOutcome noteOmissions(StateKind kind, Map<String, Omission> omitted) {
        new TreeMap<>(omitted)
                .forEach((key, omission) -> notes.add(
                        key + " is left out: " + omission.why(), omission.cause() != Omission.Cause.KEPT_SUPER_USER));
        boolean isRefused = omitted.values().stream().anyMatch(omission -> omission.cause() == Omission.Cause.REFUSED);
        return isRefused && kind.name().equals(AccessState.NAME) ? PageOutcome.WITHHELD : PageOutcome.IMPORTED;
    }

    private PageOutcome giveUp(StateKind kind, Throwable failure) {
        String why = Bucket.errorOf(failure).getMessage();
        require(force, "the state " + kind.name() + " cannot be imported, and only --force omits it: " + why);
        noteKind(kind.name(), why);
        return PageOutcome.GIVEN_UP;
    }

    private void noteKind(String kind, String why) {
        notes.needAction((kind.equals(AccessState.NAME)
                        ? "users, roles and ACLs are not"
                        : "the state " + kind + " is not fully")
                + " restored: " + why);
    }

    private CompletableFuture<Void> finish() {
        if (!force && pending(marker()).stream().anyMatch(StateKind::isBulk)) {
            notes.needAction("the restore has not ended, so MQTT devices are refused and the cluster backup is off;"
                    + " correct the cause and repeat the command, or add --force to give up the missing MQTT state");
            return Bucket.done();
        }
        return phase() == Phase.FINISHED
                ? deleteCopyIfUnused()
                : enableBackup()
                        .thenCompose(enabled -> mark(false, Map.of(FINISHED, "true")))
                        .thenCompose(finished -> deleteCopyIfUnused());
    }

    private CompletableFuture<Void> deleteCopyIfUnused() {
        return pending(marker()).isEmpty() && !hasTopic(TopicImage::isRestoring)
                ? bucket.walk(marker().get(COPY), object -> bucket.delete(object.key()))
                : Bucket.done();
    }

    private CompletableFuture<Void> enableBackup() {
        var change = new TreeMap<>(Map.of(ClusterConfigCatalog.BACKUP, Optional.of("true")));
        var command = new AlterEntityConfigs(EntityType.CLUSTER, "", false, change);
        return bucket.onLoop(port.controller().alterEntityConfigs(command)).exceptionally(failure -> {
            notes.needAction("the backup is not enabled: "
                    + Bucket.errorOf(failure).getMessage() + "; run varve config set cluster backup.enable=true");
            return null;
        });
    }

    private CompletableFuture<Void> mark(boolean replace, Map<String, String> fields) {
        return bucket.onLoop(port.controller().alterEntityConfigs(RestoreMarker.change(replace, fields)));
    }
}
