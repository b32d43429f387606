// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.varve.loop.Loop;
import io.varve.proto.internal.v1.LinkFailure;
import io.varve.replication.Partition;
import io.varve.replication.PeerDeliveries;
import io.varve.replication.PeerPort.Outgoing;
import io.varve.replication.link.LinkSettings;
import io.varve.replication.link.NodeIdentity;
import io.varve.replication.link.PeerFrame;
import io.varve.replication.link.PeerLink;
import io.varve.replication.link.PeerLinkPort;
import io.varve.replication.protocol.LinkId;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sending end of a link to one other node: a {@link PeerLink} on one network loop, which carries its three
 * connections, too. Methods say where they may be called; the rest is <i>confined to that loop</i>.
 */
final class LinkShell implements PeerLinkPort, PeerTransport.Events {

    private static final Logger LOG = LoggerFactory.getLogger(LinkShell.class);

    private static final long NOTIFY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** A link that is up needs ticks only for its heartbeats. */
    private static final int TICKS_WHILE_UP = 5;

    private final int peer;
    private final PushDependencies dependencies;
    private final PushSettings settings;
    private final PeerTransport transport;
    private final PeerLink link;
    private final Loop loop;
    private final PeerDeliveries deliveries = new PeerDeliveries();
    private final Map<PeerStream, PeerTransport.Dialled> streams = new EnumMap<>(PeerStream.class);
    private final Set<PeerStream> written = EnumSet.noneOf(PeerStream.class); // since the last readiness check
    private final IntConsumer onLinksMax;
    private LinkId id;
    private String lastFailure = "";
    private long notifiedNanos; // when the replicas were last notified of a response
    private boolean stopped;
    private volatile @Nullable Outage outage; // volatile: written by the loop, read by diagnostics

    private record Outage(String error, long sinceNanos) {}

    /** @param onLinksMax receives how many links the other node allows, whenever this one comes up */
    LinkShell(
            LinkId id,
            NodeIdentity self,
            PushDependencies dependencies,
            PushSettings settings,
            LinkSettings link,
            PeerTransport transport,
            IntConsumer onLinksMax) {
        this.id = id;
        this.peer = id.node();
        this.onLinksMax = onLinksMax;
        this.dependencies = dependencies;
        this.settings = settings;
        this.transport = transport;
        this.link = new PeerLink(self, peer, id.number(), link, this);
        this.loop = transport.open(id.toString(), this::endOfTurn, this::failed);
        this.notifiedNanos = loop.nowNanos() - NOTIFY_INTERVAL_NANOS;
    }

    // ---- any thread

    void start() {
        tickAfter(settings.tickNanos());
    }

    private void tickAfter(long nanos) {
        loop.schedule(nanos, () -> {
            if (!stopped) {
                tickAfter(settings.tickNanos() * (link.isUp() ? TICKS_WHILE_UP : 1)); // even if tick() throws
                link.tick(loop.nowNanos());
            }
        });
    }

    /** Sends the messages from one iteration of a partition loop. */
    void send(List<Outgoing> messages) {
        loop.post(() -> {
            long now = loop.nowNanos();
            for (Outgoing each : messages) {
                link.send(each.stream(), each.message(), now);
            }
        });
    }

    /**
     * @param as its count may differ from the last one only after {@link #suspend}
     * @param stalled whether either end is marked as stalled
     */
    void connect(LinkId as, long ownBrokerEpoch, OptionalLong peerBrokerEpoch, boolean stalled) {
        loop.post(() -> {
            id = as;
            link.padHeartbeats(stalled);
            link.registered(ownBrokerEpoch, loop.nowNanos());
            link.targetChanged(peerBrokerEpoch, loop.nowNanos());
        });
    }

    /** Completes when the partition loops have been told that the link is down. */
    CompletableFuture<Void> suspend(String why) {
        return CompletableFuture.runAsync(() -> link.suspend(why, loop.nowNanos()), loop::post);
    }

    /** Completes when every stream has ended. */
    CompletableFuture<Void> stop(String why) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.post(() -> {
            stopped = true;
            link.stop(why, loop.nowNanos());
            done.complete(null);
        });
        return done;
    }

    CompletableFuture<LinkView> view() {
        CompletableFuture<LinkView> view = new CompletableFuture<>();
        loop.post(() -> view.complete(new LinkView(
                link.isUp(), link.inFlightBytes(PeerStream.DATA), link.inFlightBytes(PeerStream.CATCH_UP))));
        return view;
    }

    /** Returns empty unless the link is down after a failure. */
    Optional<LinkFailure> failure() {
        return Optional.ofNullable(outage)
                .map(down -> LinkFailure.newBuilder()
                        .setNodeId(peer)
                        .setError(down.error())
                        .setDownMs(TimeUnit.NANOSECONDS.toMillis(loop.nowNanos() - down.sinceNanos()))
                        .build());
    }

    // ---- loop iterations

    /** Resets the link and all its sessions after an event handler has failed. */
    private void failed(Throwable cause) {
        streams.values().stream().findFirst().ifPresent(any -> {
            try {
                link.streamDown(any.kind(), any.id(), "an event handler failed: " + cause, loop.nowNanos());
            } catch (RuntimeException e) {
                LOG.error("could not close the replication link to node {}", peer, e);
            }
        });
    }

    private void endOfTurn() {
        long now = loop.nowNanos();
        link.endOfTurn(now);
        while (reportReadiness()) {
            link.endOfTurn(now);
        }
        deliveries.flush();
        Outage known = outage;
        String error = link.lastFailure();
        if (!error.equals(known == null ? "" : known.error())) {
            outage = error.isEmpty() ? null : new Outage(error, known == null ? now : known.sinceNanos());
        }
    }

    /** Notifies the link of written streams that accept more, and returns whether there were any. The others call {@link #onReady} later. */
    private boolean reportReadiness() {
        boolean any = false;
        for (PeerStream kind : PeerStream.values()) {
            if (written.remove(kind)) {
                PeerTransport.Dialled stream = streams.get(kind);
                if (stream != null && stream.isReady()) {
                    link.writable(kind, stream.id());
                    any = true;
                }
            }
        }
        return any;
    }

    // ---- the streams' events

    @Override
    public void onReady(PeerTransport.Dialled stream) {
        link.streamUp(stream.kind(), stream.id(), loop.nowNanos()); // Only the first call has an effect.
        link.writable(stream.kind(), stream.id());
    }

    @Override
    public void onFrame(PeerTransport.Dialled stream, PeerFrame frame) {
        link.onFrame(stream.kind(), stream.id(), frame, loop.nowNanos());
    }

    @Override
    public void onEnded(PeerTransport.Dialled stream, String why) {
        if (!why.equals(lastFailure)) {
            LOG.info("the {} stream to node {} ended: {}", stream.kind(), peer, why);
        }
        lastFailure = why;
        link.streamDown(stream.kind(), stream.id(), why, loop.nowNanos());
    }

    // ---- the link's port

    @Override
    public void connect(PeerStream kind, long streamId) {
        disconnect(kind);
        streams.put(kind, transport.dial(loop, id, kind, streamId, this));
    }

    @Override
    public void write(PeerStream kind, long streamId, PeerFrame frame) {
        PeerTransport.Dialled stream = streams.get(kind);
        if (stream == null || stream.id() != streamId) {
            frame.release();
            return;
        }
        dependencies.loops().counters().frameSent(batchCount(frame));
        stream.write(frame);
        written.add(kind);
    }

    private static int batchCount(PeerFrame frame) {
        int batches = 0;
        if (frame instanceof PeerFrame.Messages all) {
            for (ReplicaMessage message : all.messages()) {
                batches += message instanceof ReplicaMessage.Append append
                        ? append.chunks().size()
                        : 0;
            }
        }
        return batches;
    }

    @Override
    public void disconnect(PeerStream kind, long streamId) {
        disconnect(kind);
    }

    private void disconnect(PeerStream kind) {
        PeerTransport.Dialled gone = streams.remove(kind);
        if (gone != null) {
            gone.end();
        }
    }

    @Override
    public void deliver(ReplicaMessage.ToLeader message) {
        Partition partition = dependencies.replicas().find(message.partition());
        if (partition != null) {
            deliveries.answer(partition, peer, message);
        }
    }

    @Override
    public void linkUp() {
        lastFailure = "";
        LOG.info("the replication {} is up", id);
        deliveries.flush();
        dependencies.loops().linkUp(id);
        onLinksMax.accept(link.peerLinksMax());
    }

    @Override
    public void linkDown(String why) {
        LOG.warn("the replication {} is down: {}", id, why);
        loop.schedule(settings.tickNanos(), () -> link.tick(loop.nowNanos())); // The regular tick may be much later.
        deliveries.flush();
        dependencies.loops().linkDown(id);
    }

    /** Notifies the leaders of this link at a limited rate, because under load this is called every few milliseconds. */
    @Override
    public void linkHeard() {
        deliveries.flush();
        long now = loop.nowNanos();
        if (now - notifiedNanos >= NOTIFY_INTERVAL_NANOS) {
            notifiedNanos = now;
            dependencies.loops().progress(peer, now).windowFactor = link.windowFactor();
            dependencies.loops().linkHeard(id);
        }
    }
}
