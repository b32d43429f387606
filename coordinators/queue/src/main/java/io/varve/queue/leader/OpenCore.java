// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.leader;

import io.varve.loop.Loop;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.proto.v1.Error;
import io.varve.queue.core.Ack;
import io.varve.queue.core.AckRequest;
import io.varve.queue.core.QueueCore;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueuePort;
import io.varve.queue.core.Worker;
import io.varve.queue.leader.LeaderHost.Leadership;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One core in {@link LeaderCores}, and the only way to give it an event. <i>Confined to the queue loop</i>, except for {@link #post}. */
public final class OpenCore {
    final long number;
    final Set<Attachment> attachments = new LinkedHashSet<>();
    long wakeMillis = Long.MAX_VALUE;

    private final LeaderCores table;
    private final QueuePartition partition;
    private final StateMemory.Account account;
    private final Set<AckReply> unanswered = new LinkedHashSet<>();
    private Leadership leadership;
    private @Nullable QueuePort port;
    private @Nullable QueueCore core;
    private boolean isClosed;

    OpenCore(LeaderCores table, long number, QueuePartition partition, Leadership leadership) {
        this.table = table;
        this.number = number;
        this.partition = partition;
        this.leadership = leadership;
        this.account = table.budget.pool().open(StateShare.QUEUES, "queue " + partition.queue());
    }

    void start() {
        port = table.host.port(this);
        core = new QueueCore(leadership.name(), leadership.settings(), table.budget, port, table.host.observer(this));
        charge();
    }

    /** Brings the core's charge to the node's pool up to date. */
    void charge() {
        long bytes =
                LeaderCores.CORE_BYTES + (long) LeaderCores.ATTACHMENT_BYTES * attachments.size() + core().heapBytes();
        if (!isClosed && bytes != account.heldBytes()) {
            account.set(bytes);
        }
    }

    public Loop loop() {
        return table.loop;
    }

    public QueuePartition partition() {
        return partition;
    }

    /** The leader epoch and the settings' mode are the same for the whole life of a core. */
    public Leadership leadership() {
        return leadership;
    }

    public boolean isClosed() {
        return isClosed;
    }

    /** Gives the core an event now, so it must not be called from within the core. A closed core gets the event too, and releases its batches. */
    public void run(Consumer<QueueCore> event) {
        if (!isClosed) {
            table.touch(this);
        }
        apply(event);
    }

    /** Gives the core an event in a later turn. <i>Thread-safe.</i> */
    public void post(Consumer<QueueCore> event) {
        table.loop.post(() -> run(event));
    }

    /** As {@link #run}, without asking for an end of turn. */
    void apply(Consumer<QueueCore> event) {
        try {
            core().now(table.steadyMillis(), table.loop.nowMillis());
            event.accept(core());
        } catch (RuntimeException | AssertionError failure) {
            table.failed(this, failure);
        }
        if (!isClosed && core().isClosed()) {
            table.closedItself(this, core().whyClosed());
        }
    }

    public boolean hasReadyRecords() {
        return core().hasReadyRecords();
    }

    QueueCore core() {
        return Objects.requireNonNull(core);
    }

    void configure(Leadership changed) {
        leadership = changed;
        run(open -> open.configure(changed.settings()));
    }

    void acknowledge(List<Ack> acks, @Nullable Worker holder, boolean isUrgent, Consumer<Map<Integer, Error>> reply) {
        AckReply once = new AckReply(acks.size(), reply);
        unanswered.add(once);
        run(open -> open.acknowledge(new AckRequest(acks, holder, isUrgent, once)));
    }

    /** Closes the core and its port, and answers what a broken core has left unanswered. */
    void close(Error why) {
        isClosed = true;
        account.close();
        if (!core().isClosed()) {
            apply(open -> open.close(why));
        }
        Objects.requireNonNull(port).closed();
        List.copyOf(unanswered).forEach(reply -> reply.accept(WorkerSession.refuseAll(reply.count, why)));
    }

    private final class AckReply implements Consumer<Map<Integer, Error>> {
        private final int count;
        private final Consumer<Map<Integer, Error>> reply;

        AckReply(int count, Consumer<Map<Integer, Error>> reply) {
            this.count = count;
            this.reply = reply;
        }

        @Override
        public void accept(Map<Integer, Error> errors) {
            if (unanswered.remove(this)) {
                reply.accept(errors);
            }
        }
    }
}
