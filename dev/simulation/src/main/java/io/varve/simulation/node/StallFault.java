// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.Network;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.engine.StallKind;
import io.varve.simulation.engine.Voter;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Switches a fault of the class {@code STALL} on and off. */
final class StallFault {
    private static final long MILLI = 1_000_000L;

    /** A heartbeat is smaller than this, and the smallest batch is larger. */
    private static final int MESSAGE_BYTES_MAX = 200;

    /** A fault of all nodes begins and ends up to this much later on each. */
    private static final long SKEW_NANOS = 200 * MILLI;

    private final World world;
    private final List<Integer> nodes;
    private final SimRandom random;
    private final StallKind kind;
    private final int controller;
    private final int node;
    private final int other;
    private final VirtualLoop loop;
    private final long slowNanos;
    private boolean active;

    StallFault(World world, List<Integer> nodes, Fault fault) {
        this.world = world;
        this.nodes = nodes;
        this.random = world.random().stream("stall");
        this.kind = StallKind.of(fault);
        this.controller = world.log().leader();
        int candidates = kind.affectsOnlyRaft() ? world.plan().shape().voters() : nodes.size();
        this.node = (controller + fault.node() - 2) % candidates + 1;
        this.other = (controller + fault.nodes().get(1) - 2) % candidates + 1;
        this.loop = random.pick(progress(node).loops());
        this.slowNanos = random.between(500 * MILLI, 3_000 * MILLI);
    }

    StallKind kind() {
        return kind;
    }

    /** Returns the nodes of which the cluster may exclude one. */
    List<Integer> suspects() {
        if (kind.affectsAll()) {
            return List.of();
        }
        return kind.affectsLink() ? List.of(node, other) : List.of(node);
    }

    /** Returns whether nothing waits for the faulty part until the metadata changes. */
    boolean needsMetadataChanges() {
        return kind.affectsOnlyRaft()
                || (kind == StallKind.STUCK_LOOP && loop.name().equals("metadata-stream"));
    }

    boolean isActive() {
        return active;
    }

    void set(boolean on) {
        active = on;
        switch (kind) {
            case DATA_DISK -> world.stallFlushes(node, on);
            case METADATA_DISK -> hangVoter(node, Voter.Hang.DISK);
            case BOTH_DISKS -> hangDisks(node);
            case PEER_PORT_IN -> filter((dialler, listener, bytes) -> listener == node);
            case PEER_PORT_OUT -> filter((dialler, listener, bytes) -> dialler == node);
            case PEER_PORT -> stopFrom(0);
            case RAFT_PORT -> world.closeRaftPort(on ? node : 0);
            case LARGE_MESSAGES -> stopFrom(MESSAGE_BYTES_MAX);
            case LARGE_MESSAGES_AND_ENTRIES -> {
                stopFrom(MESSAGE_BYTES_MAX);
                hangVoter(node, Voter.Hang.ENTRIES);
            }
            case LINK -> cut(other);
            case ONE_WAY_LINK -> block(node, other);
            case ISOLATION -> nodes.stream().filter(peer -> peer != node).forEach(this::cut);
            case STUCK_LOOP -> loop.hold(on);
            case ALL_DISKS -> onEachNode(this::hangDisks);
            case ALL_SLOW -> onEachNode(this::slowDown);
        }
    }

    private void onEachNode(Consumer<Integer> action) {
        nodes.forEach(each ->
                world.scheduler().after(random.nextLong(SKEW_NANOS), "stall of all nodes", () -> action.accept(each)));
    }

    private void hangDisks(int of) {
        world.stallFlushes(of, active);
        hangVoter(of, Voter.Hang.DISK);
    }

    private void hangVoter(int of, Voter.Hang how) {
        progress(of).hangVoter(active ? how : Voter.Hang.NONE);
    }

    /** The delays of the nodes differ by a factor of up to two, and are drawn again after each. */
    private void slowDown(int of) {
        long nanos = random.between(slowNanos / 2, slowNanos);
        world.delayFlushes(of, active ? nanos : 0);
        holdReplication(of, active);
        if (active) {
            world.scheduler().after(nanos, "slow loops run", () -> holdReplication(of, false));
            world.scheduler().after(nanos + 20 * MILLI, "slow loops wait", () -> slowDown(of));
        }
    }

    private void holdReplication(int of, boolean held) {
        progress(of).loops().stream()
                .filter(one -> Stream.of("partition", "link", "inbox").anyMatch(one.name()::startsWith))
                .forEach(one -> one.hold(held));
    }

    private void stopFrom(int sizeBytes) {
        filter((dialler, listener, bytes) -> bytes >= sizeBytes && (dialler == node || listener == node));
    }

    private void filter(Network.Filter ofPeers) {
        world.network()
                .setFilter((dialler, listener, bytes) -> active
                        && dialler <= nodes.size()
                        && dialler != listener
                        && ofPeers.stops(dialler, listener, bytes));
    }

    private void cut(int peer) {
        block(node, peer);
        block(peer, node);
    }

    private void block(int from, int to) {
        if (active) {
            world.network().block(from, to);
        } else {
            world.network().unblock(from, to);
        }
    }

    private NodeProgress progress(int of) {
        return Objects.requireNonNull(world.running(of)).progress();
    }

    @Override
    public String toString() {
        return kind + (kind == StallKind.STUCK_LOOP ? " (" + loop.name() + ")" : "") + " on "
                + (kind.affectsAll() ? "all" : suspects()) + " of " + nodes.size() + " nodes, with "
                + world.plan().shape().voters() + " voters and controller " + controller;
    }
}
