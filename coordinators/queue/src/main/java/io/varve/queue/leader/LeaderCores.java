// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.leader;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.Reply;
import io.varve.loop.Loop;
import io.varve.memory.SharedSum;
import io.varve.memory.StateShare;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.queue.core.PendingBudget;
import io.varve.queue.core.QueueCore;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueueStatus;
import io.varve.queue.leader.LeaderHost.Leadership;
import io.varve.record.Sizes;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SequencedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The open cores of one loop. It opens one for the first worker (Q2), and ends the turn only for those that had an event or are due. A core that
 * was fenced, or whose leader epoch or mode has changed, is replaced without its workers noticing more than the end of their locks (Q8).
 *
 * <p><i>Confined to the queue loop</i>, except for the constructor, {@link #forAnotherLoop} and {@link #session}.
 */
public final class LeaderCores {
    /** The heap of a core without runs, with its port and its reader. */
    static final int CORE_BYTES = 4_000;

    static final int ATTACHMENT_BYTES = 300;

    private static final long NEVER = Long.MAX_VALUE;

    /** The most open cores, and the most attachments of all workers together, on one node. */
    public record Limits(int cores, int attachments) {
        public static final Limits DEFAULT = new Limits(10_000, 200_000);
    }

    final Loop loop;
    final LeaderHost host;
    final PendingBudget budget;
    private final Limits limits;
    private final Map<QueuePartition, OpenCore> cores = new LinkedHashMap<>();
    private final SequencedSet<OpenCore> touched = new LinkedHashSet<>();
    private final NavigableSet<OpenCore> sleeping = new TreeSet<>(
            Comparator.<OpenCore>comparingLong(core -> core.wakeMillis).thenComparingLong(core -> core.number));
    private final SequencedSet<WorkerSession> changedSessions = new LinkedHashSet<>();
    private final NavigableSet<PendingFetch> fetches = new TreeSet<>(
            Comparator.<PendingFetch>comparingLong(fetch -> fetch.wakeMillis).thenComparingLong(fetch -> fetch.number));
    private long wakeUpMillis = NEVER;
    private long numbers;
    private final SharedSum nodeCores;
    private final SharedSum attachments;
    private @Nullable Error shutdown;

    public LeaderCores(Loop loop, LeaderHost host, PendingBudget budget, Limits limits) {
        this(loop, host, budget, limits, new SharedSum(), new SharedSum());
    }

    private LeaderCores(
            Loop loop,
            LeaderHost host,
            PendingBudget budget,
            Limits limits,
            SharedSum nodeCores,
            SharedSum attachments) {
        this.nodeCores = nodeCores;
        this.attachments = attachments;
        this.loop = loop;
        this.host = host;
        this.budget = budget;
        this.limits = limits;
    }

    /** Returns the table of another loop, which shares this one's budget and limits. */
    public LeaderCores forAnotherLoop(Loop other) {
        return new LeaderCores(
                other, host, budget.forAnotherLoop(), limits, nodeCores.newPart(), attachments.newPart());
    }

    public Loop loop() {
        return loop;
    }

    /** Creates the session of one worker. It costs nothing until it attaches. */
    public WorkerSession session(WorkerSession.Client client) {
        return new WorkerSession(this, client);
    }

    /** The loop's owner calls this after each turn. */
    public void endOfTurn() {
        long now = steadyMillis();
        try {
            while (!sleeping.isEmpty() && sleeping.first().wakeMillis <= now) {
                touched.add(sleeping.pollFirst());
            }
            while (!fetches.isEmpty() && fetches.first().wakeMillis <= now) {
                PendingFetch due = fetches.first();
                fetches.remove(due);
                changedSessions.add(due.session);
            }
            while (!touched.isEmpty() || !changedSessions.isEmpty()) {
                if (touched.isEmpty()) {
                    changedSessions.removeFirst().endOfTurn();
                } else {
                    endTurn(touched.removeFirst());
                }
            }
            budget.refresh();
        } finally { // An exception must not stop the timers.
            scheduleWakeUp(now);
        }
    }

    private void endTurn(OpenCore core) {
        sleeping.remove(core);
        core.apply(open -> {
            open.endOfTurn();
            core.wakeMillis = open.nextWakeMillis();
        });
        core.charge();
        if (!core.isClosed() && core.wakeMillis != NEVER) {
            sleeping.add(core);
        }
    }

    private void scheduleWakeUp(long now) {
        long next = Math.min(
                sleeping.isEmpty() ? NEVER : sleeping.first().wakeMillis,
                fetches.isEmpty() ? NEVER : fetches.first().wakeMillis);
        if (next < wakeUpMillis) {
            wakeUpMillis = next;
            loop.schedule(TimeUnit.MILLISECONDS.toNanos(next <= now ? 1 : next - now), () -> {
                if (wakeUpMillis == next) {
                    wakeUpMillis = NEVER;
                }
            });
        }
    }

    /** Compares every core with {@link LeaderHost#leadership}. The node calls this when its metadata or its isolation has changed. */
    public void recheck() {
        for (OpenCore core : List.copyOf(cores.values())) {
            try {
                recheck(core, host.leadership(core.partition()));
            } catch (CoordinatorException refusal) {
                end(core, refusal.error());
            }
        }
    }

    private void recheck(OpenCore core, Leadership now) {
        Leadership before = core.leadership();
        if (now.leaderEpoch() != before.leaderEpoch()) {
            replace(core, reopened(core, "the partition has a new leader epoch"));
        } else if (!now.settings().mode().equals(before.settings().mode())) {
            replace(core, reopened(core, "its isolation level, order, locks or delays were changed"));
        } else if (!now.equals(before)) {
            core.configure(now);
        }
    }

    private static Error reopened(OpenCore core, String why) {
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH,
                core.leadership().name() + ": the leader loads the state again, because " + why,
                "try again",
                Outcome.OUTCOME_INDETERMINATE,
                Map.of());
    }

    public boolean isOpen(QueuePartition partition) {
        return cores.containsKey(partition);
    }

    /** Returns what the matching open cores report. */
    public Map<QueuePartition, QueueStatus> statuses(Predicate<QueuePartition> filter) {
        Map<QueuePartition, QueueStatus> found = new LinkedHashMap<>();
        for (OpenCore core : matching(filter)) {
            core.apply(open -> found.put(core.partition(), open.status()));
        }
        return found;
    }

    /** Closes the matching cores (Q21). If one of them has a worker or a locked record, it closes none and returns the error. */
    public @Nullable Error closeUnused(Predicate<QueuePartition> filter) {
        List<OpenCore> found = matching(filter);
        for (OpenCore core : found) {
            if (!core.attachments.isEmpty()) {
                return ErrorReasons.error(
                        ErrorReason.ERROR_REASON_NON_EMPTY_GROUP,
                        core.leadership().name() + ": the number of workers is " + core.attachments.size()
                                + ", but it must be 0",
                        "stop the queue's workers, and try again",
                        Outcome.OUTCOME_NOT_APPLIED,
                        Map.of());
            }
        }
        // A worker that uses unary calls holds its locks without being attached.
        Map<QueuePartition, QueueStatus> statuses = statuses(filter);
        for (OpenCore core : found) {
            QueueStatus status = statuses.get(core.partition());
            if (status != null && status.records().acquired() > 0) {
                return locked(core, status);
            }
        }
        found.forEach(core -> end(core, reopened(core, "the queue is being reset or deleted")));
        return null;
    }

    private static Error locked(OpenCore core, QueueStatus status) {
        long seconds = (status.oldestLocks().get(0).remainingMillis() + 999) / 1000;
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_NON_EMPTY_GROUP,
                core.leadership().name() + ": the number of locked records is "
                        + status.records().acquired() + ", but it must be 0; the next lock expires in " + seconds
                        + " s, and a lock can last up to 12 hours",
                "stop the queue's workers, and try again when their locks are acknowledged or have expired",
                Outcome.OUTCOME_NOT_APPLIED,
                Map.of());
    }

    /** See {@link QueueCore#redrive}. It opens the core if necessary. */
    public void redrive(QueuePartition partition, List<Long> offsets, Reply<List<Long>> reply) {
        try {
            open(partition).run(core -> core.redrive(offsets, reply));
        } catch (CoordinatorException refusal) {
            reply.failed(refusal.error());
        }
    }

    /** Closes all cores, and refuses to open any from now on. */
    public void closeAll(Error why) {
        shutdown = why;
        matching(partition -> true).forEach(core -> end(core, why));
    }

    private List<OpenCore> matching(Predicate<QueuePartition> filter) {
        return cores.values().stream()
                .filter(core -> filter.test(core.partition()))
                .toList();
    }

    // ---- for sessions and cores

    long steadyMillis() {
        return TimeUnit.NANOSECONDS.toMillis(loop.nowNanos());
    }

    long nextNumber() {
        return numbers++;
    }

    /** @throws CoordinatorException if this node must not serve the partition */
    Leadership leadership(QueuePartition partition) {
        if (shutdown != null) {
            throw new CoordinatorException(shutdown);
        }
        return host.leadership(partition);
    }

    /** @throws CoordinatorException if the core cannot be opened here */
    OpenCore open(QueuePartition partition) {
        OpenCore core = cores.get(partition);
        if (core == null) {
            Leadership leadership = leadership(partition);
            requireRoom(leadership.name(), "open partitions of queues", nodeCores.total(), limits.cores());
            requireMemory(leadership.name(), CORE_BYTES);
            core = new OpenCore(this, nextNumber(), partition, leadership);
            core.start();
            cores.put(partition, core);
            nodeCores.set(cores.size());
            touch(core);
        }
        return core;
    }

    /** @throws CoordinatorException if the core cannot be opened here, or the node has too many attachments */
    Attachment attach(WorkerSession session, QueuePartition partition) {
        requireRoom("queue " + partition.queue(), "attachments of workers", attachments.total(), limits.attachments());
        requireMemory("queue " + partition.queue(), ATTACHMENT_BYTES);
        Attachment attachment = new Attachment(session, open(partition));
        attachments.add(1);
        return attachment;
    }

    void detached() {
        attachments.add(-1);
    }

    private void requireMemory(String subject, int bytes) {
        if (!budget.admitWorker(bytes)) {
            throw new CoordinatorException(ErrorReasons.error(
                    ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                    subject + ": " + budget.pool().describeFull(StateShare.QUEUES, Sizes::of),
                    "stop unused workers, or give the node more memory with VARVE_MEMORY",
                    Outcome.OUTCOME_NOT_APPLIED,
                    Map.of()));
        }
    }

    private static void requireRoom(String subject, String what, long count, int limit) {
        if (count >= limit) {
            throw new CoordinatorException(ErrorReasons.error(
                    ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                    subject + ": this node has " + count + " " + what + ", and the limit is " + limit,
                    "stop unused workers, or add nodes",
                    Outcome.OUTCOME_NOT_APPLIED,
                    Map.of()));
        }
    }

    /** Cores end their turn in the order of their last events, which lets a session choose the partition that comes first. */
    void touch(OpenCore core) {
        touched.addLast(core);
    }

    void changed(WorkerSession session) {
        changedSessions.add(session);
    }

    /** Ends a turn for the fetch's session at this time, instead of the time that was set before. */
    void wakeAt(PendingFetch fetch, long atMillis) {
        fetches.remove(fetch);
        fetch.wakeMillis = atMillis;
        fetches.add(fetch);
    }

    void forget(PendingFetch fetch) {
        fetches.remove(fetch);
    }

    void failed(OpenCore core, Throwable failure) {
        host.failed("running " + core.leadership().name(), failure);
        end(
                core,
                ErrorReasons.error(
                        ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER,
                        core.leadership().name() + ": the leader has dropped its state after an unexpected error",
                        "try again; the leader's log has the cause",
                        Outcome.OUTCOME_INDETERMINATE,
                        Map.of()));
    }

    void closedItself(OpenCore core, Error cause) {
        if (cause.getReason() == ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH) {
            replace(core, cause); // Q4
        } else if (cause.getReason() == ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH) {
            // Another node leads, and this node's metadata does not name it yet.
            end(
                    core,
                    cause.toBuilder()
                            .setReason(ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER)
                            .build());
        } else {
            end(core, cause);
        }
    }

    private void end(OpenCore core, Error why) {
        remove(core, why).forEach(attachment -> attachment.end(why));
    }

    private void replace(OpenCore core, Error why) {
        for (Attachment attachment : remove(core, why)) {
            try {
                attachment.join(open(core.partition()));
            } catch (CoordinatorException refusal) {
                attachment.end(refusal.error());
            }
        }
    }

    /** Closes the core, and returns the attachments that it had. */
    private List<Attachment> remove(OpenCore core, Error why) {
        if (core.isClosed()) {
            return List.of();
        }
        cores.remove(core.partition());
        nodeCores.set(cores.size());
        touched.remove(core);
        sleeping.remove(core);
        core.close(why);
        List<Attachment> workers = List.copyOf(core.attachments);
        core.attachments.clear();
        workers.forEach(Attachment::dropReservations);
        return workers;
    }
}
