// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.varve.replication.PeerPort.Outgoing;
import io.varve.replication.protocol.LinkId;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.IntConsumer;

/**
 * The links to one other node. There are as many as this node wants and the other allows, so that several threads can carry their bytes.
 * To change that number, all links go down first: otherwise a partition loop could learn that its new link is up before it learns that
 * the old one is down. <i>Thread-safe.</i>
 */
final class PeerLinks {

    /**
     * What the metadata asks of the links.
     *
     * @param stalled whether either end is marked as stalled
     */
    record Target(long ownBrokerEpoch, OptionalLong peerBrokerEpoch, boolean stalled, int links) {}

    private final int peer;
    private final BiFunction<LinkId, IntConsumer, LinkShell> shells;
    private final List<LinkShell> all = new ArrayList<>(); // guarded by this; includes the suspended ones
    private volatile List<LinkShell> active = List.of(); // volatile: changed under this, read by the partition loops
    private Target target = new Target(-1, OptionalLong.empty(), false, 0); // guarded by this
    private int allowed = Integer.MAX_VALUE; // guarded by this
    private boolean isChanging; // guarded by this
    private boolean stopped; // guarded by this

    /** @param shells creates and starts a link, which reports the other node's limit to the consumer */
    PeerLinks(int peer, BiFunction<LinkId, IntConsumer, LinkShell> shells) {
        this.peer = peer;
        this.shells = shells;
    }

    synchronized void update(Target now) {
        target = now;
        apply();
    }

    synchronized void registered(long brokerEpoch) {
        update(new Target(brokerEpoch, target.peerBrokerEpoch(), target.stalled(), target.links()));
    }

    private synchronized void allow(int links) {
        if (links != allowed) {
            allowed = links;
            apply();
        }
    }

    private void apply() { // holds this
        if (isChanging || stopped) {
            return;
        }
        int count = Math.min(target.links(), allowed);
        if (!active.isEmpty() && active.size() != count) {
            isChanging = true;
            String why = "the number of links changes from " + active.size() + " to " + count;
            var unused = CompletableFuture.allOf(
                            active.stream().map(link -> link.suspend(why)).toArray(CompletableFuture<?>[]::new))
                    .whenComplete((done, failure) -> suspended());
            return;
        }
        while (all.size() < count) {
            all.add(shells.apply(new LinkId(peer, all.size(), count), this::allow));
        }
        active = List.copyOf(all.subList(0, count));
        for (int i = 0; i < count; i++) {
            all.get(i)
                    .connect(
                            new LinkId(peer, i, count),
                            target.ownBrokerEpoch(),
                            target.peerBrokerEpoch(),
                            target.stalled());
        }
    }

    private synchronized void suspended() {
        isChanging = false;
        active = List.of();
        apply();
    }

    void send(int loop, List<Outgoing> messages) {
        List<LinkShell> links = active;
        if (links.isEmpty()) {
            messages.forEach(Outgoing::release);
        } else {
            links.get(LinkId.numberFor(loop, links.size())).send(messages);
        }
    }

    List<LinkShell> active() {
        return active;
    }

    /** Returns a future for each link, which completes when its streams have ended. */
    synchronized List<CompletableFuture<Void>> stop(String why) {
        stopped = true;
        return all.stream().map(link -> link.stop(why)).toList();
    }
}
