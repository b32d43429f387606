// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import com.google.protobuf.ByteString;
import io.varve.broker.state.ClusterState;
import io.varve.broker.state.SchemaFloor;
import io.varve.broker.state.StateExports;
import io.varve.broker.state.StateKind;
import io.varve.broker.state.StateKind.Stage;
import io.varve.loop.Loop;
import io.varve.metadata.image.MetadataRecord.CopiedRecord;
import io.varve.metadata.image.MirrorLink;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.link.KindCopy.Mode;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.MirrorStateCopy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Copies the cluster state (X26). Each stage has its own job, so that a revocation never waits for records. <i>Confined to the loop.</i> */
final class StateCopy {
    /** The last complete pass of a stage. */
    private record Pass(long startMillis, List<MirrorFinding> missing, List<MirrorFinding> leftovers) {}

    private final TaskState state;
    private final Task task;
    private final Job early;
    private final Job late;
    private final Job floor;
    private final Map<Stage, Pass> passes = new TreeMap<>();
    private int mostKeys;

    StateCopy(TaskState state, Loop loop) {
        this.state = state;
        this.task = state.task;
        long pause = task.settings().syncMillis();
        this.early = new Job(loop, pause, pause / 5, run -> copy(run, Stage.BEFORE_TOPICS, Mode.REGULAR));
        this.floor = new Job(loop, pause, pause, this::copySchemaFloor);
        this.late = new Job(loop, pause, pause / 5, run -> copy(run, Stage.AFTER_RECORDS, Mode.REGULAR));
    }

    void startIfDue(MirrorLink link) {
        early.startIfDue();
        if (state.synced != null && state.synced.version() == link.version()) {
            floor.startIfDue();
            late.startIfDue();
        }
    }

    void restart() {
        early.restart();
        late.restart();
        floor.restart();
    }

    long heapBytes() {
        return mostKeys == 0 ? 0 : KindCopy.BATCH_BYTES + 16L * mostKeys;
    }

    /** Copies or compares all kinds, without pauses. */
    CompletableFuture<Void> all(Run run, Mode mode) {
        return copy(run, Stage.BEFORE_TOPICS, mode).thenCompose(done -> copy(run, Stage.AFTER_RECORDS, mode));
    }

    private CompletableFuture<Void> copy(Run run, Stage stage, Mode mode) {
        MirrorLink link = task.link();
        if (!link.followsCluster()) { // X28
            return Run.done();
        }
        ClusterState local = task.port().state();
        var pass = new Pass(run.loop.nowMillis(), new ArrayList<>(), new ArrayList<>());
        return run.source("read the source's state", task.source().state(StateExports.KINDS, ByteString.EMPTY))
                .thenCompose(listed -> {
                    List<String> names = listed.getEntriesList().stream()
                            .map(StateEntry::getKey)
                            .toList();
                    names.stream()
                            .filter(name -> stage == Stage.BEFORE_TOPICS
                                    && local.kind(name).isEmpty())
                            .limit(Findings.PER_REASON_MAX)
                            .forEach(name -> pass.missing()
                                    .add(Findings.of(
                                            "STATE_SKIPPED",
                                            "",
                                            "this release cannot copy the source's " + name + " state",
                                            "upgrade this cluster")));
                    var kinds =
                            local.kinds().stream().filter(kind -> kind.stage() == stage && names.contains(kind.name()));
                    return Run.inParts(kinds.toList(), 1, one -> {
                        var copy = new KindCopy(state, run, link, one.get(0), mode);
                        return copy.start().thenRun(() -> {
                            mostKeys = Math.max(mostKeys, copy.keys);
                            pass.missing().addAll(copy.missing.toList());
                            pass.leftovers().addAll(copy.leftovers.toList());
                        });
                    });
                })
                .thenCompose(done -> {
                    passes.put(stage, pass);
                    long stored = task.link().copied().stateMillis();
                    boolean isDue = completeMillis()
                            > (stored == 0 ? 0 : stored + task.settings().storeMillis());
                    return mode == Mode.REGULAR && isDue
                            ? state.writes.store(run, link, CopiedRecord.ofTime(link.name(), completeMillis()))
                            : Run.done();
                });
    }

    /** R12: every link does this, and does not wait for records. Kafka and older releases cannot tell their highest id, so a high one is assumed. */
    CompletableFuture<Void> copySchemaFloor(Run run) {
        StateKind kind = task.port().state().kind(SchemaFloor.KIND).orElse(null);
        if (kind == null || task.mirrors().isEmpty()) {
            return Run.done();
        }
        return run.await(task.source().state(kind.name(), ByteString.EMPTY))
                .thenApply(page -> page.failedAs(SourceFailure.Reason.UNSUPPORTED)
                        ? List.of(SchemaFloor.entry(SchemaFloor.UNKNOWN))
                        : page.map(StatePage::getEntriesList).orElse(List.of()).stream()
                                .filter(entry -> entry.getKey().equals(SchemaFloor.KEY))
                                .toList())
                .thenCompose(highest -> run.local(kind.put(highest, task.name())))
                .thenAccept(leftOut -> {});
    }

    private long completeMillis() {
        return passes.size() < Stage.values().length
                ? 0
                : passes.values().stream().mapToLong(Pass::startMillis).min().orElse(0);
    }

    void describe(MirrorLink link, MirrorDescription.Builder description, long nowMillis) {
        if (!link.followsCluster()) {
            return;
        }
        passes.values()
                .forEach(pass -> description.addAllNotCopied(pass.missing()).addAllLeftovers(pass.leftovers()));
        MirrorStateCopy.Builder copy = description.getStateBuilder();
        if (completeMillis() > 0) {
            copy.setAgeMs(Math.max(0, nowMillis - completeMillis()));
        }
        Job blocked = early.blocker().isEmpty() ? late : early;
        TaskFailure failure = blocked.failure();
        // A failure in this cluster, such as an election, is a problem only once the copy is old.
        copy.setBlocker(blocked.blocker())
                .setFailed(failure != null && !failure.reason.isEmpty() && !failure.reason.equals(TaskFailure.LOCAL));
    }
}
