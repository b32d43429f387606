// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.varve.proto.internal.v1.LinkFailure;
import io.varve.replication.PeerPort;
import io.varve.replication.link.AcceptedStreams;
import io.varve.replication.link.LinkSettings;
import io.varve.replication.link.NodeIdentity;
import io.varve.replication.link.PeerInbox;
import io.varve.replication.protocol.LinkId;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's push replication: links to every other registered node, and the inboxes for their links. It is the partitions' {@link PeerPort}. The node
 * must pass it each new node epoch, and every image that the replicas have applied. <i>Thread-safe.</i>
 */
public final class ReplicaPush implements PeerPort, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaPush.class);
    private static final long CLOSE_SECONDS = 5;
    private static final int JITTER_NANOS = 20_000_000;

    private final NodeIdentity self;
    private final PushDependencies dependencies;
    private final PushSettings settings;
    private final InSyncRequests inSync;
    private final PeerTransport transport;
    private final IntFunction<LinkSettings> linkSettings;
    private final List<InboxShell> inboxes = new ArrayList<>(); // filled by the constructor
    private final Map<Integer, PeerLinks> links = new ConcurrentHashMap<>();
    private long brokerEpoch = -1; // guarded by this
    private boolean closed; // guarded by this

    public ReplicaPush(
            NodeIdentity self,
            PushDependencies dependencies,
            PushSettings settings,
            InSyncRequests inSync,
            PeerTransport transport) {
        this(self, dependencies, settings, inSync, transport, node -> withJitter(settings.link()));
    }

    /** @param linkSettings for the link to each node */
    public ReplicaPush(
            NodeIdentity self,
            PushDependencies dependencies,
            PushSettings settings,
            InSyncRequests inSync,
            PeerTransport transport,
            IntFunction<LinkSettings> linkSettings) {
        this.self = self;
        this.dependencies = dependencies;
        this.settings = settings;
        this.inSync = inSync;
        this.transport = transport;
        this.linkSettings = linkSettings;
        AcceptedStreams accepted = new AcceptedStreams();
        transport.serve(loops -> {
            inboxes.add(new InboxShell(self, dependencies, settings, accepted, loops));
            return inboxes.getLast();
        });
    }

    /** Adds jitter, so that disconnected nodes do not all reconnect at the same time. */
    private static LinkSettings withJitter(LinkSettings link) {
        long jitterNanos = ThreadLocalRandom.current().nextInt(JITTER_NANOS);
        return new LinkSettings(link.times().withJitterNanos(jitterNanos), link.limits());
    }

    /** Sets the epoch of this node's latest registration. */
    public synchronized void registered(long epoch) {
        if (epoch == brokerEpoch) {
            return;
        }
        brokerEpoch = epoch;
        inboxes.forEach(inbox -> inbox.registered(epoch));
        links.values().forEach(link -> link.registered(epoch));
    }

    /**
     * Updates the links and the inboxes after all of this node's replicas have applied an image.
     *
     * @param nodes the ids of all nodes that are registered in the image
     */
    public synchronized void imageApplied(NodeRegistry members, Collection<Integer> nodes) {
        if (closed) {
            return;
        }
        for (int node : nodes) {
            if (node != self.nodeId() && !links.containsKey(node)) {
                links.put(node, new PeerLinks(node, this::newLink));
            }
        }
        int count = members.allowsSeveralLinks() ? settings.linksPerPeer(nodes.size() - 1) : 1;
        links.forEach((node, peer) -> peer.update(new PeerLinks.Target(
                brokerEpoch,
                members.brokerEpoch(node),
                members.isStalled(node) || members.isStalled(self.nodeId()),
                count)));
        inboxes.forEach(inbox -> inbox.imageApplied(members));
    }

    private LinkShell newLink(LinkId id, IntConsumer onLinksMax) {
        LinkShell created =
                new LinkShell(id, self, dependencies, settings, linkSettings.apply(id.node()), transport, onLinksMax);
        created.start();
        return created;
    }

    /** Returns a snapshot of each link. */
    public CompletableFuture<List<LinkView>> links() {
        List<CompletableFuture<LinkView>> views = links.values().stream()
                .flatMap(peer -> peer.active().stream())
                .map(LinkShell::view)
                .toList();
        return CompletableFuture.allOf(views.toArray(CompletableFuture<?>[]::new))
                .thenApply(none -> views.stream().map(CompletableFuture::join).toList());
    }

    /** Returns one failure for each node to which a link is down. Never blocks. */
    public List<LinkFailure> failures() {
        return links.values().stream()
                .flatMap(peer -> peer.active().stream()
                        .flatMap(link -> link.failure().stream())
                        .limit(1))
                .toList();
    }

    /** Returns the number of inbound streams, including those that have not completed the handshake. */
    public CompletableFuture<Integer> inboundStreams() {
        return inboxes.stream()
                .map(InboxShell::streamCount)
                .reduce(CompletableFuture.completedFuture(0), (sum, one) -> sum.thenCombine(one, Integer::sum));
    }

    // ---- for the partitions

    @Override
    public void send(int node, int loop, List<Outgoing> messages) {
        PeerLinks peer = links.get(node);
        if (peer == null) {
            messages.forEach(Outgoing::release);
        } else {
            peer.send(loop, messages);
        }
    }

    @Override
    public void answer(List<Answer> answers) {
        PeerInbox.answer(answers);
    }

    @Override
    public void propose(List<Proposal> proposals) {
        inSync.propose(proposals);
    }

    @Override
    public void metadataWanted(LogId partition, int leaderEpoch) {
        dependencies.metadata().wanted(dependencies.metadata().appliedIndex() + 1);
    }

    /** Closes all inbound and outbound streams. The partitions must be closed first. */
    @Override
    public void close() throws InterruptedException {
        List<CompletableFuture<Void>> ended = new ArrayList<>();
        synchronized (this) {
            closed = true;
            inboxes.forEach(inbox -> ended.add(inbox.stop("the node is shutting down")));
            links.values().forEach(peer -> ended.addAll(peer.stop("the node is shutting down")));
        }
        try {
            CompletableFuture.allOf(ended.toArray(CompletableFuture<?>[]::new)).get(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("the replication links to other nodes did not close within {} s", CLOSE_SECONDS, e);
        }
    }
}
