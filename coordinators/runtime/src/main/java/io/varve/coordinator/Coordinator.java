// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Reply;
import io.varve.coordinator.core.ShardCore;
import io.varve.coordinator.core.ShardPort;
import io.varve.coordinator.core.StateMachine;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.Timers;
import io.varve.coordinator.core.TopicsChange;
import io.varve.coordinator.core.TopicsView;
import io.varve.loop.Loop;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a state machine for each led shard of an internal topic that {@link CoordinatorLoops} gives to one loop. No method blocks, except {@link #close}.
 * Operations run on the loop. Futures complete there too, so their dependents must not block, and they fail with a {@link CoordinatorException}.
 *
 * <p>*Thread-safe*, except for the methods that are marked as loop-only.
 */
public final class Coordinator<M extends StateMachine> implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Coordinator.class);
    private static final long NEVER = Long.MAX_VALUE;

    private final CoordinatorTopic topic;
    private final BiFunction<Integer, Timers, M> machines;
    private final Runnable endOfTurn;
    private final Consumer<Error> onIsolated;
    private final BiConsumer<String, Throwable> onFailure;
    private final CoordinatorMemory memory;
    private final Loop loop;
    private volatile CoordinatorObserver observer = CoordinatorObserver.NONE; // volatile: set once, read by all

    // Confined to the loop.
    private final Map<Integer, Shard> shards = new TreeMap<>(); // every shard that this node has ever led
    private TopicsView topics = TopicsView.EMPTY;
    private @Nullable Error isolation;
    private long wakeUpMillis = NEVER;
    private long pausedAtMillis = NEVER; // the shards' clock, while it is paused
    private long pausedMillis; // how far the shards' clock is behind the loop's

    /**
     * Opens the loop, which is named after the key type. All callbacks run on it.
     *
     * @param machines creates an empty state machine for a shard number, with the timers that it may use
     * @param memory is charged the {@link StateMachine#heapBytes} of the led shards after each turn
     * @param endOfTurn runs after each turn of the loop, when the timers that were due have fired
     * @param onIsolated receives the error that all operations fail with, when the node loses contact with the controller
     * @param onFailure receives unexpected exceptions, with a description of the failed activity; the coordinator continues if it can
     */
    public Coordinator(
            CoordinatorTopic topic,
            BiFunction<Integer, Timers, M> machines,
            CoordinatorMemory memory,
            Loop.Factory loops,
            Runnable endOfTurn,
            Consumer<Error> onIsolated,
            BiConsumer<String, Throwable> onFailure) {
        this.topic = topic;
        this.memory = memory;
        this.machines = machines;
        this.endOfTurn = endOfTurn;
        this.onIsolated = onIsolated;
        this.onFailure = onFailure;
        this.loop = loops.open(topic.keyType() + "-loop", this::endTurn);
    }

    public CoordinatorTopic topic() {
        return topic;
    }

    /** Sets the observer. Call it before the first {@link #onLeading}. */
    public void observe(CoordinatorObserver next) {
        observer = next;
    }

    // ---- operations

    /** Runs an operation, and completes with its answer when its records and all earlier ones are committed. */
    public <A> CompletableFuture<A> write(int shard, Function<M, Step<A>> operation) {
        return submit(reply -> writeNow(shard, operation, reply));
    }

    /** Like {@link #write}, but runs the operation within the call. Loop-only. */
    public <A> void writeNow(int shard, Function<M, Step<A>> operation, Reply<A> reply) {
        withCore(shard, reply, core -> core.write(operation, reply));
    }

    /** Runs operations of a shard so that their records share one write. Loop-only. */
    public void together(int shard, Runnable operations) {
        Shard led = shards.get(shard);
        if (led == null) {
            operations.run();
        } else {
            led.core().together(operations);
        }
    }

    /** Runs a query, which receives the offset of the committed snapshot. The answer may be stale if another node has just become the leader. */
    public <A> CompletableFuture<A> read(int shard, BiFunction<M, Long, A> operation) {
        return submit(reply -> readNow(shard, operation, reply));
    }

    /** Like {@link #read}, but runs and answers the query within the call. Loop-only. */
    public <A> void readNow(int shard, BiFunction<M, Long, A> operation, Reply<A> reply) {
        withCore(shard, reply, core -> core.read(operation, reply));
    }

    /** Runs a task on the loop, and completes with the result that the task gives to its reply. */
    public <A> CompletableFuture<A> submit(Consumer<Reply<A>> task) {
        CompletableFuture<A> future = new CompletableFuture<>();
        execute(() -> task.accept(
                Reply.of(future::complete, error -> future.completeExceptionally(new CoordinatorException(error)))));
        return future;
    }

    private void withCore(int number, Reply<?> reply, Consumer<ShardCore<M>> action) {
        Shard shard = shards.get(number);
        if (shard == null) {
            reply.failed(ErrorReasons.error(
                    ErrorReason.ERROR_REASON_NOT_COORDINATOR,
                    topic.partitionName(number) + ": this node is not the leader"));
        } else if (isolation != null) {
            reply.failed(isolation);
        } else {
            action.accept(shard.core());
        }
    }

    /** Drops a shard's state and loads it again, for a machine that cannot roll back a failed write. Loop-only. */
    public void reload(int shard, String why) {
        Shard led = shards.get(shard);
        if (led != null) {
            led.post(led.loads, () -> led.core().lost(led.core.epoch(), why));
        }
    }

    /** Runs a task on the loop, in order with the calling thread's operations. */
    public void execute(Runnable task) {
        loop.post(observer.onQueued(task));
    }

    /** Returns the loop, for work that belongs to no shard. The coordinator closes it. */
    public Loop loop() {
        return loop;
    }

    /** Returns the leader epoch of this node's current or most recent leadership of a shard, or 0 if it has had none. Loop-only. */
    public int epoch(int shard) {
        Shard led = shards.get(shard);
        return led == null ? 0 : led.core.epoch();
    }

    /** Returns the monotonic time at which this turn began. Loop-only. */
    public long steadyMillis() {
        return TimeUnit.NANOSECONDS.toMillis(loop.nowNanos());
    }

    // ---- events from the node

    /** Starts to load a shard that this node now leads. The caller must first report the current topics to {@link #topicsChanged}. */
    public void onLeading(int shard, int epoch, CoordinatorLog log) {
        loop.post(() ->
                shards.computeIfAbsent(shard, number -> new Shard(number, log)).lead(epoch, log));
    }

    /** Drops a shard's state, and fails its pending operations with NOT_COORDINATOR. */
    public void onLeadingEnded(int shard, int epoch) {
        loop.post(() -> {
            Shard led = shards.get(shard);
            if (led != null) {
                led.core().follow(epoch);
                led.endLoading();
                if (epoch >= led.core.epoch()) {
                    memory.track(led.name, null);
                }
            }
        });
    }

    /** Reports how many shards have a replica on this node, and how many replicas a shard has. Memory is reserved for a failover of those shards. */
    public void onHosting(int shards, int replicationFactor) {
        loop.post(() -> memory.hosting(shards, replicationFactor));
    }

    /** Reports the cluster's topics. A view that is not newer than the previous one is ignored. */
    public void topicsChanged(TopicsView next) {
        loop.post(() -> {
            if (next.version() <= topics.version()) {
                return;
            }
            TopicsChange change = TopicsChange.between(topics, next.after(topics, shardMillis()));
            topics = change.now();
            if (!change.isEmpty()) {
                shards.values().forEach(shard -> shard.core().topicsChanged(change));
            }
        });
    }

    /** Reports whether the node has lost contact with the controller. An isolated node rejects all operations, because it may have been replaced. */
    public void onIsolated(boolean isolated) {
        loop.post(() -> {
            isolation = null;
            if (isolated) {
                isolation = ErrorReasons.error(
                        ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
                        "this node has no contact with the controller, so another node may be the coordinator by now");
                onIsolated.accept(isolation);
            } else if (pausedAtMillis != NEVER) {
                pausedMillis = steadyMillis() - pausedAtMillis;
                pausedAtMillis = NEVER;
            }
        });
    }

    /**
     * Pauses the steady clock of all shards, and with it their timers, until the node's isolation ends. A coordinator whose timers wait for heartbeats
     * calls this when it becomes isolated, because it rejects those heartbeats from then on. Loop-only.
     */
    public void pauseTimers() {
        pausedAtMillis = shardMillis();
    }

    /** Stops the loop. Operations that wait for the log are not answered: their calls end with their connections. */
    @Override
    public void close() {
        loop.close();
    }

    private void reportUnloaded() {
        memory.loading(shards.values().stream()
                .mapToLong(shard -> shard.core.unloadedBytes(shard.log.startOffset()))
                .sum());
    }

    // ---- timers

    private long shardMillis() {
        return Math.min(pausedAtMillis, steadyMillis() - pausedMillis);
    }

    private void endTurn() {
        try {
            shards.values().forEach(shard -> shard.core().fireTimers());
            endOfTurn.run();
            memory.update();
            shards.values().forEach(Shard::reportRole);
        } finally { // An exception must not stop the timers.
            scheduleWakeUp();
        }
    }

    /** Makes sure that there is a turn when the next timer is due. */
    private void scheduleWakeUp() {
        long next = NEVER;
        for (Shard shard : shards.values()) {
            next = Math.min(next, shard.core.nextTimerMillis());
        }
        if (next < wakeUpMillis && pausedAtMillis == NEVER) {
            long atMillis = next;
            wakeUpMillis = atMillis;
            loop.schedule(TimeUnit.MILLISECONDS.toNanos(Math.max(1, atMillis - shardMillis())), () -> {
                if (wakeUpMillis == atMillis) {
                    wakeUpMillis = NEVER;
                }
            });
        }
    }

    /** Connects one core to its log, and moves the log's callbacks to the loop. */
    private final class Shard implements ShardPort {
        private final int number;
        private final String name;
        private final ShardCore<M> core;
        private CoordinatorLog log;
        private ShardCore.Role reportedRole = ShardCore.Role.FOLLOWING;
        private @Nullable AutoCloseable loading;
        private int loads; // A shard can load several times in one epoch, and only the latest load's events count.

        Shard(int number, CoordinatorLog log) {
            this.number = number;
            this.name = topic.partitionName(number);
            this.log = log;
            this.core = new ShardCore<>(name, timers -> machines.apply(number, timers), this, log.maxBatchBytes());
            core.topicsChanged(TopicsChange.between(TopicsView.EMPTY, topics));
        }

        /** Returns the core with its clock set to the start of this turn. */
        ShardCore<M> core() {
            core.now(shardMillis(), loop.nowMillis(), loop.clock().ages());
            return core;
        }

        void lead(int epoch, CoordinatorLog led) {
            log = led;
            memory.track(name, core::heapBytes);
            reload(epoch);
        }

        void reportRole() {
            if (core.role() != reportedRole) {
                observer.onShardChanged(number, reportedRole, core.role());
                reportedRole = core.role();
                reportUnloaded();
            }
        }

        void endLoading() {
            loads++;
            AutoCloseable open = loading;
            loading = null;
            if (open != null) {
                try {
                    open.close();
                } catch (Exception e) {
                    LOG.warn("{}: could not close the log reader after loading", name, e);
                }
            }
        }

        @Override
        public void load(int epoch, long endOffset) {
            endLoading();
            int load = loads;
            if (endOffset <= log.startOffset()) {
                post(load, () -> core().loadEnded(epoch));
                return;
            }
            loading = log.load(epoch, new CoordinatorLog.Loading() {
                @Override
                public void onBatches(ByteBuffer run, Runnable done) {
                    post(load, () -> {
                        reportUnloaded();
                        if (!memory.mayLoad()) { // The node is told, and shuts down.
                            endLoading();
                        } else if (core().loaded(epoch, run)) {
                            done.run();
                        } else if (core.epoch() == epoch) {
                            endLoading();
                        }
                    });
                }

                @Override
                public void onFailed(String why) {
                    post(load, () -> {
                        endLoading();
                        core().lost(epoch, why);
                    });
                }
            });
        }

        private void post(int load, Runnable event) {
            loop.post(() -> {
                if (load == loads) {
                    event.run();
                }
            });
        }

        @Override
        public void reload(int epoch) {
            core().lead(epoch, log.endOffset());
            reportRole(); // The load may end within this turn.
        }

        @Override
        public void append(int epoch, ByteBuffer batches) {
            log.append(epoch, batches, new CoordinatorLog.Appending() {
                @Override
                public void onAppended(long baseOffset) {
                    loop.post(() -> core().appended(epoch, baseOffset));
                }

                @Override
                public void onRefused(String why) {
                    loop.post(() -> core().refused(epoch, why));
                }

                @Override
                public void onUnknown(String why) {
                    loop.post(() -> core().lost(epoch, why));
                }
            });
        }

        @Override
        public void failed(String doing, Throwable cause) {
            onFailure.accept(doing, cause);
        }
    }
}
