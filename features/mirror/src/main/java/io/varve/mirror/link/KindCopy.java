// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import com.google.protobuf.ByteString;
import io.varve.broker.state.Omission;
import io.varve.broker.state.SchemaFloor;
import io.varve.broker.state.StateKind;
import io.varve.broker.state.StateKind.Stage;
import io.varve.metadata.image.MirrorLink;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.Provenance;
import io.varve.mirror.api.SourceState;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** One pass over one kind of cluster state: it puts the source's pages, and then finds what the source lacks (X26, X27). <i>Confined to the loop.</i> */
final class KindCopy {
    /** Pages are collected up to this size, and then share one wait for records. A regular pass copies this much in a second. */
    static final int BATCH_BYTES = 4 << 20;

    /** The limit for the entries and pages of one kind, whose hashes take 8 bytes each. */
    private static final int MAX_KEYS = 2_000_000;

    enum Mode {
        REGULAR,
        FINAL,
        COMPARE
    }

    /** The source's entries that this cluster lacks after the pass. */
    final Findings missing = Findings.perReason();

    final Findings leftovers = Findings.perReason();
    int keys;

    private final TaskState state;
    private final Run run;
    private final MirrorLink link;
    private final StateKind kind;
    private final Mode mode;
    private final LongStream.Builder seen = LongStream.builder();
    private final List<StatePage> batch = new ArrayList<>();

    /** The local entries before the pass; empty for a bulk kind. */
    private final Map<String, ByteString> values = new HashMap<>();

    private boolean lacksDeny;

    KindCopy(TaskState state, Run run, MirrorLink link, StateKind kind, Mode mode) {
        this.state = state;
        this.run = run;
        this.link = link;
        this.kind = kind;
        this.mode = mode;
    }

    CompletableFuture<Void> start() {
        Task task = state.task;
        return eachPage(
                        cursor -> run.source(
                                "read the source's " + kind.name() + " state",
                                SourceState.read(
                                        task.source(),
                                        link.sourceClusterId(),
                                        task.port().state(),
                                        kind,
                                        cursor)),
                        this::accept)
                .thenCompose(
                        complete -> { // X27: only a complete read shows what the source lacks.
                            long[] there = seen.build().sorted().toArray();
                            return eachPage(this::readHere, page -> prune(page, there));
                        });
    }

    private CompletableFuture<StatePage> readHere(ByteString cursor) {
        return run.local(Run.done().thenCompose(start -> kind.read(cursor)));
    }

    private CompletableFuture<Void> eachPage(
            Function<ByteString, CompletableFuture<StatePage>> read,
            Function<StatePage, CompletableFuture<Void>> step) {
        ByteString[] cursor = {ByteString.EMPTY};
        return run.until(
                0,
                () -> read.apply(cursor[0]).thenCompose(page -> {
                    cursor[0] = page.getNext();
                    return step.apply(page).thenApply(done -> cursor[0].isEmpty());
                }));
    }

    private CompletableFuture<Void> accept(StatePage page) {
        keys += 1 + page.getEntriesCount();
        if (keys > MAX_KEYS) {
            throw new TaskFailure(
                    "OVERSIZED",
                    "the source's " + kind.name() + " state exceeds the limit of " + MAX_KEYS + " entries");
        }
        page.getEntriesList().forEach(entry -> seen.add(hash(entry)));
        if (!kind.isBulk()) {
            return readHere(ByteString.EMPTY).thenCompose(here -> putIfDifferent(page, here));
        }
        if (mode != Mode.COMPARE && page.getEntriesCount() > 0) {
            batch.add(page);
        }
        if (page.getNext().isEmpty()) {
            return flush();
        }
        return batch.stream()
                                .mapToLong(one -> one.getSerializedSize() + 100L * one.getEntriesCount())
                                .sum()
                        < BATCH_BYTES
                ? Run.done()
                : flush().thenCompose(done -> run.sleep(mode == Mode.REGULAR ? 1_000 : 0));
    }

    private CompletableFuture<Void> putIfDifferent(StatePage page, StatePage here) {
        here.getEntriesList().forEach(entry -> values.put(entry.getKey(), entry.getValue()));
        if (mode == Mode.COMPARE) {
            page.getEntriesList().stream()
                    .filter(entry -> !entry.getValue().equals(values.get(entry.getKey()))
                            && !entry.getKey().equals(SchemaFloor.KEY))
                    .forEach(entry -> noteDifference(entry.getKey()));
            return Run.done();
        }
        // X27: an entry is recorded before it is written, and forgotten when neither cluster has it.
        Set<Long> copied = here.getEntriesList().stream()
                .filter(this::isCopied)
                .map(KindCopy::hash)
                .collect(Collectors.toCollection(TreeSet::new));
        page.getEntriesList().stream()
                .filter(entry -> link.spec().adopt() || !values.containsKey(entry.getKey()))
                .forEach(entry -> copied.add(hash(entry)));
        // The order counts too, because it decides between MQTT routes.
        Set<StateEntry> wanted = new HashSet<>(page.getEntriesList());
        if (!here.getEntriesList().stream().filter(wanted::contains).toList().equals(page.getEntriesList())) {
            batch.add(page);
        }
        return state.writes.remember(run, link, kind.name(), copied).thenCompose(stored -> flush());
    }

    private CompletableFuture<Void> flush() {
        List<StatePage> pages = List.copyOf(batch);
        batch.clear();
        if (pages.isEmpty()) {
            return Run.done();
        }
        return (kind.stage() == Stage.AFTER_RECORDS ? state.checkpoints.awaitRecords(run, link) : Run.done()) // X26
                .thenCompose(reached -> state.writes.confirm(run, link)) // X28
                .thenCompose(confirmed -> Run.inParts(
                        pages,
                        1,
                        one -> state.writes
                                .write(run, link, () -> kind.put(one.get(0).getEntriesList(), link.name()))
                                .thenAccept(leftOut -> leftOut.forEach(this::omit))));
    }

    private void noteDifference(String key) {
        boolean isHere = values.containsKey(key);
        noteMissing(key, isHere, isHere ? "it has another value here" : "this cluster lacks it");
    }

    private void omit(String key, Omission omission) {
        boolean isKept = switch (omission.cause()) {
            case KEPT_SUPER_USER, KEPT_QUEUE -> true;
            case NOT_ENFORCED, REFUSED -> false;
        };
        noteMissing(key, isKept, omission.why());
    }

    /** @param isKept whether this cluster has its own version of the entry, which is no loss */
    private void noteMissing(String key, boolean isKept, String why) {
        lacksDeny |= key.startsWith("acl deny ") || key.startsWith("role ");
        missing.add(isKept ? "STATE_DIFFERS" : "STATE_SKIPPED", subject(), key + " is not copied: " + why, "");
    }

    private CompletableFuture<Void> prune(StatePage here, long[] there) {
        List<StateEntry> gone = new ArrayList<>();
        for (StateEntry entry : here.getEntriesList()) {
            if (Arrays.binarySearch(there, hash(entry)) >= 0) {
                continue;
            }
            if (!isCopied(entry)) {
                leftovers.add(Provenance.onlyHere(subject(), entry.getKey()));
            } else if (mode == Mode.COMPARE || (lacksDeny && !entry.getKey().matches("(acl allow|user) .*"))) {
                // X27: a missing DENY, or a missing member of a role that has one, may replace this entry.
                leftovers.add(Provenance.removed(subject(), entry.getKey(), ""));
            } else {
                gone.add(entry);
            }
        }
        return gone.isEmpty()
                ? Run.done()
                : state.writes
                        .confirm(run, link)
                        .thenCompose(confirmed -> state.writes.write(run, link, () -> kind.remove(gone)))
                        .thenAccept(kept -> kept.forEach((key, omission) -> leftovers.add(
                                Provenance.removed(subject(), key, "the link keeps it: " + omission.why()))));
    }

    private boolean isCopied(StateEntry entry) {
        return kind.isBulk()
                ? entry.getCopiedBy().equals(link.name())
                : state.task.link().copied().of(kind.name()).contains(hash(entry));
    }

    private static long hash(StateEntry entry) {
        return Provenance.hash(entry.getKey());
    }

    private String subject() {
        return "state=" + kind.name();
    }
}
