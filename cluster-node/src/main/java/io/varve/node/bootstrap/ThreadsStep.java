// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import com.google.common.util.concurrent.MoreExecutors;
import io.varve.loop.Loop;
import io.varve.loop.LoopClock;
import io.varve.loop.LoopThread;
import io.varve.memory.StateMemory;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.clock.ClusterClock;
import io.varve.node.config.MemoryPlan;
import io.varve.node.config.NodeConfig;
import io.varve.node.feature.NodeStep;
import io.varve.node.progress.ThreadWatch;
import io.varve.node.push.NetworkLoop;
import io.varve.node.upkeep.Job;
import io.varve.node.upkeep.Maintenance;
import io.varve.node.upkeep.ProducerEviction;
import io.varve.replication.BackgroundPace;
import io.varve.replication.BacklogReads;
import io.varve.replication.LoopGroup;
import io.varve.replication.port.CatchUps;
import io.varve.replication.port.NodePush;
import io.varve.replication.producer.ProducerMemory;
import io.varve.storage.ReadCache;
import io.varve.transport.EventLoops;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Owns the threads that several components share. It starts before these components and stops after them. */
final class ThreadsStep implements NodeStep {

    private static final long TIMER_STOP_SECONDS = 5;

    /** One thread answers other voters, and one sends this voter's liveness notes. */
    private static final int VOTER_NOTES = 2;

    /** A recompression holds 16 MiB of records, or the largest batch, about three times, and must leave half of the heap to others. */
    private static final long BATCHES_PER_CODEC_THREAD = 6;
    /** The read cache may borrow a quarter of the read budget. A node without a tail cache caches nothing. */
    private static final int READ_BUDGET_PER_CACHE = 4;

    /**
     * P64: a read or a call may wait for a busy disk or for the controller. Counting that at once would mark healthy nodes, and would raise the
     * delay with which a stalled controller is compared (P65).
     */
    private static final Duration READ_AND_CALL_GRACE = Duration.ofSeconds(30);

    /** The two jobs of compaction, and one more for the scrub and erasure. */
    private static final int MAINTENANCE_THREADS = 3;

    private static final long JOB_STOP_SECONDS = 10;

    private final NodeConfig config;
    private final ReadCache readCache;
    private final ClusterClock clock = new ClusterClock(LoopClock.SYSTEM);
    private final ThreadWatch watch = new ThreadWatch();
    private final NodePush push =
            new NodePush(CatchUps.PLACES, MemoryPlan.CURRENT.livePushBytes(), MemoryPlan.CURRENT.catchUpPushBytes());
    private final BackgroundPace pace = new BackgroundPace(System::nanoTime);
    private final StateMemory stateMemory;
    private final ProducerMemory producerMemory;
    private @Nullable LoopGroup loops;
    private @Nullable EventLoops network;
    private @Nullable EventLoops control;
    private @Nullable WatchedPool coldReads;
    private @Nullable WatchedPool backlogReads;
    private @Nullable WatchedPool calls;
    private @Nullable ExecutorService codecs;
    private @Nullable ExecutorService voterNotes;
    private final ExecutorService maintenanceThreads = ThreadPools.fixed("maintenance", MAINTENANCE_THREADS);
    private @Nullable Loop maintenanceLoop;
    private @Nullable Maintenance maintenance;
    private final TaskWatch tasks;
    private @Nullable SteadyTimer timer;

    private record WatchedPool(ExecutorService threads, Executor tasks) {}

    /** @param tasks receives the outcome of each run of a periodic task */
    ThreadsStep(NodeConfig config, TaskWatch tasks) {
        this.config = config;
        this.readCache = new ReadCache(
                Math.min(config.memory().tailCacheBytes(), config.memory().readBudgetBytes() / READ_BUDGET_PER_CACHE));
        this.stateMemory = new StateMemory(config.memory().stateBytes());
        this.producerMemory = ProducerMemory.of(stateMemory, config.timers().producerMinIdle());
        this.tasks = tasks;
    }

    @Override
    public String name() {
        return "threads";
    }

    @Override
    public void start() {
        EventLoops carrying = EventLoops.open("network", config.threads().network());
        network = carrying;
        control = EventLoops.open("control", 1);
        Stream.of(carrying, control)
                .flatMap(group -> group.afterSockets().stream())
                .forEach(watch::watchLoop);
        watch.watchLoop(carrying.acceptor());
        loops = new LoopGroup(
                config.threads().partitionLoops(),
                config.memory().tailCacheBytes(),
                NetworkLoop.factory(carrying, clock),
                push);
        coldReads = watchedPool("cold-read", config.threads().coldReads());
        backlogReads = watchedPool("backlog-read", config.threads().coldReads());
        calls = watchedPool("call", 2 * config.threads().network());
        codecs = ThreadPools.fixed("codec", codecThreads());
        voterNotes = ThreadPools.fixed("voter-note", VOTER_NOTES);
        maintenanceLoop = LoopThread.factory().open("maintenance", () -> {});
        maintenance = new Maintenance(maintenanceLoop, maintenanceThreads, MAINTENANCE_THREADS, pace, tasks);
        timer = new SteadyTimer("timer", tasks);
        timer.every(
                "evicting idle producers", ProducerEviction.INTERVAL, new ProducerEviction(producerMemory, clock)::run);
        timer.every("pacing background work", BackgroundPace.INTERVAL, pace::adjust);
    }

    private WatchedPool watchedPool(String name, int threads) {
        ExecutorService pool = ThreadPools.fixed(name, threads);
        return new WatchedPool(pool, watch.watchPool(pool, READ_AND_CALL_GRACE));
    }

    private long heapPerCodecThread() {
        return BATCHES_PER_CODEC_THREAD * Math.max(16 << 20, config.memory().maxBatchBytes());
    }

    /** Returns one thread per core, limited by the heap. */
    private int codecThreads() {
        Runtime runtime = Runtime.getRuntime();
        return (int) Math.max(1, Math.min(runtime.availableProcessors(), runtime.maxMemory() / heapPerCodecThread()));
    }

    /** Recompresses the batches of topics that set a compression type. While the heap is nearly full, it runs one task at a time. */
    Executor codecs() {
        Executor parallel = watch.watchPool(Objects.requireNonNull(codecs));
        Executor serial = MoreExecutors.newSequentialExecutor(parallel);
        long wantedBytes = heapPerCodecThread() / 2;
        return task -> (stateMemory.workBytes(wantedBytes) < wantedBytes ? serial : parallel).execute(task);
    }

    /** Watches the threads without which the node cannot serve its clients or its peers. */
    ThreadWatch watch() {
        return watch;
    }

    ClusterClock clock() {
        return clock;
    }

    /** Returns a factory of watched loops that read the node's clock. */
    Loop.Factory watchedLoops() {
        return watch.loops(clock).withParallelism(config.threads().coordinatorLoops());
    }

    NodePush push() {
        return push;
    }

    LoopGroup loops() {
        return Objects.requireNonNull(loops);
    }

    EventLoops network() {
        return Objects.requireNonNull(network);
    }

    /** Returns the event loop for this node's heartbeats and its other calls to nodes. */
    EventLoops control() {
        return Objects.requireNonNull(control);
    }

    Executor coldReads() {
        return Objects.requireNonNull(coldReads).tasks();
    }

    BacklogReads backlogReads() {
        return new BacklogReads(Objects.requireNonNull(backlogReads).tasks(), pace, readCache);
    }

    Maintenance maintenance() {
        return Objects.requireNonNull(maintenance);
    }

    Executor maintenanceThreads() {
        return maintenanceThreads;
    }

    /** Removes jobs, and waits a bounded time for their current steps. */
    void stopJobs(List<Job> jobs) {
        CompletableFuture.allOf(jobs.stream().map(maintenance()::remove).toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, JOB_STOP_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    BackgroundPace pace() {
        return pace;
    }

    /** Returns the pool that runs unary calls and encodes their responses. */
    Executor calls() {
        return Objects.requireNonNull(calls).tasks();
    }

    /** Returns the pool for the voters' liveness notes. It is separate because it waits for the Raft directory's disk, which may hang. */
    ExecutorService voterNotes() {
        return Objects.requireNonNull(voterNotes);
    }

    /** Returns the shared timer. Its tasks must be short, because each delays all others. */
    SteadyTimer timer() {
        return Objects.requireNonNull(timer);
    }

    /** Returns the heap budget for stored state, which all components share. */
    StateMemory stateMemory() {
        return stateMemory;
    }

    ProducerMemory producerMemory() {
        return producerMemory;
    }

    TaskWatch tasks() {
        return tasks;
    }

    @Override
    public void stop() throws InterruptedException {
        timer().shutdownNow();
        timer().awaitTermination(TIMER_STOP_SECONDS, TimeUnit.SECONDS);
        ThreadPools.stop("call", Objects.requireNonNull(calls).threads());
        Objects.requireNonNull(maintenanceLoop).close();
        ThreadPools.stop("maintenance", maintenanceThreads);
        ThreadPools.stop("codec", Objects.requireNonNull(codecs));
        ThreadPools.stop("voter-note", voterNotes());
        control().close();
        network().close();
        loops().close();
        ThreadPools.stop("cold-read", Objects.requireNonNull(coldReads).threads());
        ThreadPools.stop("backlog-read", Objects.requireNonNull(backlogReads).threads());
        readCache.close();
    }
}
