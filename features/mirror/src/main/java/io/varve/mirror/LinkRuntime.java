// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror;

import io.varve.broker.Broker;
import io.varve.broker.admin.BatchLimit;
import io.varve.broker.security.Caller;
import io.varve.group.GroupSettings;
import io.varve.loop.Loop;
import io.varve.loop.LoopThread;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.metadata.image.MirrorLink;
import io.varve.mirror.MirrorLinks.Sample;
import io.varve.mirror.fetch.Fetcher;
import io.varve.mirror.fetch.core.FetchSettings;
import io.varve.mirror.fetch.core.FetchTotals;
import io.varve.mirror.link.MirrorCore;
import io.varve.mirror.link.TaskSettings;
import io.varve.mirror.source.KafkaSource;
import io.varve.mirror.source.KafkaSources;
import io.varve.mirror.task.BrokerTaskPort;
import io.varve.mirror.task.TaskCalls;
import io.varve.mirror.task.TaskContext;
import io.varve.proto.internal.v1.ReadMirrorProgressResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A link's one thread on this node (X24), with the connections to the source, the copy of records and the link's task. <i>Thread-safe.</i> */
final class LinkRuntime {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int TICKS_PER_SAMPLE = 10;

    private final MirrorLink openedFor;
    private final TaskContext node;
    private final KafkaSource source;
    private final StateMemory memory;
    private final StateMemory.Account account;
    private final Loop loop;
    private final Limits limits;
    private final AtomicBoolean hasNewImage = new AtomicBoolean();
    private final AtomicBoolean isStopping = new AtomicBoolean();
    private volatile @Nullable MirrorCore task; // volatile: created on the loop, read by requests
    private volatile Sample sample; // volatile: taken on the loop, read by scrapes
    private @Nullable Fetcher fetcher; // confined to the loop
    private long ticks; // confined to the loop

    /** @param onFailure hears, on the loop, that an event has thrown, after which the link's state cannot be trusted */
    LinkRuntime(
            MirrorLink link,
            TaskContext node,
            KafkaSources sources,
            Fetcher.Host host,
            StateMemory memory,
            Consumer<LinkRuntime> onFailure) {
        this.openedFor = link;
        this.node = node;
        this.sample = new Sample(link.name(), FetchTotals.NONE, -1, 0);
        this.source = sources.open(link.name(), link.spec().bootstrap(), link.sourceClusterId());
        this.memory = memory;
        this.account = memory.open(StateShare.PARTITIONS, "mirror link " + link.name());
        this.loop = LoopThread.polling(
                "mirror-" + link.name(),
                node.broker().data().clock(),
                new SourcePoller(source),
                failure -> onFailure.accept(this));
        this.limits = Limits.of(node.broker());
        var port = new BrokerTaskPort(node, link.name());
        loop.post(() -> {
            fetcher = new Fetcher(link.name(), FetchSettings.forBatchesUpTo(limits.ownBytes()), loop, source, host);
            task = new MirrorCore(
                    link.name(), host.nodeId(), TaskSettings.of(limits.smallestBytes()), loop, source, port);
            tick();
        });
        imageChanged();
    }

    /** Only topic configs follow the smallest node, so that a small node does not stop the copying on larger ones. */
    private record Limits(int ownBytes, int smallestBytes) {
        static Limits of(Broker broker) {
            var image = broker.image().get();
            return new Limits(
                    BatchLimit.own(broker.node()).bytes(),
                    BatchLimit.smallest(image, broker.node()).bytes());
        }
    }

    String name() {
        return openedFor.name();
    }

    /** Whether this is the runtime of that link, with its present addresses and the cluster's present batch limit. */
    boolean serves(MirrorLink link) {
        return link.createdIndex() == openedFor.createdIndex()
                && limits.equals(Limits.of(node.broker()))
                && link.spec().bootstrap().equals(openedFor.spec().bootstrap());
    }

    void imageChanged() {
        if (hasNewImage.compareAndSet(false, true)) {
            loop.post(() -> {
                hasNewImage.set(false);
                if (fetcher != null && task != null) {
                    fetcher.onImage(node.broker().image().get());
                    task.tick();
                }
            });
        }
    }

    private void tick() {
        if (fetcher != null && task != null) {
            loop.schedule(TICK_NANOS, this::tick);
            task.tick();
            if (ticks++ % TICKS_PER_SAMPLE == 0) {
                sample = new Sample(
                        name(), fetcher.totals(), task.checkpointAgeMillis(), task.sourceWritesAfterPromotion());
                charge(fetcher.heapBytes() + task.heapBytes());
                if (node.broker()
                        .image()
                        .get()
                        .topic(GroupSettings.TOPIC.name())
                        .isEmpty()) {
                    // This creates the offsets topic, without which the link has no coordinator.
                    var unused = node.broker().groups().findCoordinator(Caller.cluster(), name());
                }
            }
        }
    }

    /** X25: most of it is taken only during a checkpoint or a promotion. It is a reservation, so it never keeps the node from loading stored state. */
    private void charge(long bytes) {
        memory.addReserved(bytes - account.heldBytes());
        account.set(bytes);
    }

    TaskCalls.@Nullable Running task() {
        MirrorCore core = task;
        return core == null ? null : new TaskCalls.Running(core, loop::post);
    }

    Sample sample() {
        return sample;
    }

    CompletableFuture<ReadMirrorProgressResponse> progress() {
        return CompletableFuture.supplyAsync(
                () -> fetcher == null ? ReadMirrorProgressResponse.getDefaultInstance() : fetcher.progress(),
                loop::post);
    }

    /** Begins a call on the link's thread. */
    <T> CompletableFuture<T> withSource(Function<KafkaSource, CompletableFuture<T>> call) {
        return CompletableFuture.completedFuture(source).thenComposeAsync(call, loop::post);
    }

    /** Ends the thread, and does not wait for that. Returns false if it was asked before. */
    boolean stop() {
        if (!isStopping.compareAndSet(false, true)) {
            return false;
        }
        loop.post(() -> {
            try (Loop endedLast = loop;
                    StateMemory.Account closedAccount = account;
                    KafkaSource closedSource = source;
                    Fetcher closedFetcher = fetcher;
                    MirrorCore closedTask = task) {
                fetcher = null;
                task = null;
                charge(0);
            }
        });
        return true;
    }

    /** Waits a bounded time for the thread, after {@link #stop}. */
    void awaitStopped() {
        loop.close();
    }

    private record SourcePoller(KafkaSource source) implements LoopThread.Poller {
        @Override
        public void poll(long timeoutNanos) {
            source.poll(TimeUnit.NANOSECONDS.toMillis(timeoutNanos + 999_999)); // Rounding down would spin.
        }

        @Override
        public void wakeUp() {
            source.wakeup();
        }
    }
}
