// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import io.varve.loop.Loop;
import io.varve.node.push.PeerTransport;
import io.varve.replication.link.LinkSettings;
import io.varve.replication.link.PeerFrame;
import io.varve.replication.protocol.LinkId;
import io.varve.replication.protocol.PeerStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A transport that times the heartbeats of the replication links. Only the control stream counts for round trips, because on the others a heartbeat waits behind
 * records. <i>Thread-safe.</i>
 */
public final class TimedPeers implements PeerTransport {
    private final PeerTransport transport;
    private final List<Loop> loops = new CopyOnWriteArrayList<>();

    /** By node, link and kind of stream, when the last response after the handshake arrived. A new connection does not reset it. */
    private final Map<Integer, AtomicLongArray> responseNanos = new ConcurrentHashMap<>();

    private Map<Integer, Long> shortestNanos = new HashMap<>(); // guarded by this

    public TimedPeers(PeerTransport transport) {
        this.transport = transport;
    }

    /** Returns a sampler of these links, and of the disk that {@code flush} writes to. */
    public LatencySampler sampler(LongSupplier clock, Supplier<CompletableFuture<Void>> flush) {
        return new LatencySampler(clock, flush, this::visitLoops, this::takeRoundTrips);
    }

    /** Returns by node for how long a response has been overdue on any stream. Each stream has a heartbeat, so even an idle one responds (P64). */
    public Map<Integer, Long> waitNanos(long nowNanos) {
        Map<Integer, Long> waits = new HashMap<>();
        responseNanos.forEach((node, streams) -> {
            for (int i = 0; i < streams.length(); i++) {
                long nanos = nowNanos - streams.get(i) - LinkSettings.Times.DEFAULT.heartbeatIntervalNanos();
                waits.merge(node, Math.max(0, nanos), Math::max);
            }
        });
        return waits;
    }

    private CompletableFuture<Void> visitLoops() {
        return CompletableFuture.allOf(loops.stream()
                .map(loop -> CompletableFuture.runAsync(() -> {}, loop::post))
                .toArray(CompletableFuture<?>[]::new));
    }

    private synchronized Map<Integer, Long> takeRoundTrips() {
        Map<Integer, Long> taken = shortestNanos;
        shortestNanos = new HashMap<>();
        return taken;
    }

    private synchronized void answered(int node, long nanos) {
        shortestNanos.merge(node, nanos, Math::min);
    }

    @Override
    public Loop open(String name, Runnable endOfTurn, Consumer<Throwable> onFailure) {
        return watched(transport.open(name, endOfTurn, onFailure));
    }

    private Loop watched(Loop loop) {
        loops.add(loop);
        return loop;
    }

    @Override
    public void serve(Function<Loop.Factory, Inbox> inboxes) {
        transport.serve(
                own -> inboxes.apply((name, endOfTurn, onFailure) -> watched(own.open(name, endOfTurn, onFailure))));
    }

    @Override
    public Dialled dial(Loop loop, LinkId link, PeerStream kind, long streamId, Events events) {
        return transport.dial(loop, link, kind, streamId, timed(loop, link, kind, events));
    }

    /** If the number of links has changed, all streams inherit the longest wait. */
    private static AtomicLongArray resized(@Nullable AtomicLongArray old, int streams, long nowNanos) {
        if (old != null && old.length() == streams) {
            return old;
        }
        long waitNanos = old == null
                ? 0
                : IntStream.range(0, old.length())
                        .mapToLong(i -> nowNanos - old.get(i))
                        .max()
                        .orElse(0);
        return new AtomicLongArray(
                LongStream.generate(() -> nowNanos - waitNanos).limit(streams).toArray());
    }

    private Events timed(Loop loop, LinkId link, PeerStream kind, Events events) {
        int kinds = PeerStream.values().length;
        AtomicLongArray responses =
                responseNanos.compute(link.node(), (node, old) -> resized(old, link.count() * kinds, loop.nowNanos()));
        return new Events() {
            @Override
            public void onReady(Dialled stream) {
                events.onReady(stream);
            }

            @Override
            public void onFrame(Dialled stream, PeerFrame frame) {
                if (!(frame instanceof PeerFrame.HelloAnswer)) {
                    responses.lazySet(link.number() * kinds + kind.ordinal(), loop.nowNanos());
                }
                if (kind == PeerStream.CONTROL && frame instanceof PeerFrame.PulseAnswer answer) {
                    answered(link.node(), loop.nowNanos() - answer.sentNanos());
                }
                events.onFrame(stream, frame);
            }

            @Override
            public void onEnded(Dialled stream, String why) {
                events.onEnded(stream, why);
            }
        };
    }
}
