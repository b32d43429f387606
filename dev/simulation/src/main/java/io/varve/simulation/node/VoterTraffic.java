// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.VoterPlan;
import io.varve.metadata.VoterPlan.Change;
import io.varve.metadata.VoterPlan.ChangeRequest;
import io.varve.metadata.VoterPlan.HandOver;
import io.varve.metadata.VoterPlan.View;
import io.varve.metadata.VoterSet;
import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.IdealLog;
import io.varve.simulation.engine.SimRandom;
import java.util.List;
import java.util.Optional;

/**
 * An administrator who changes who votes in the metadata quorum, one change at a time, by the steps that its leader plans; and who now and then gives up in
 * the middle. Disks with a vote get lost, too, as many as the promise allows.
 */
final class VoterTraffic {
    private static final long MILLI = 1_000_000L;
    private static final long STEP_NANOS = 200 * MILLI;
    private static final long POLL_NANOS = 3_000 * MILLI;
    private static final int STEPS = 200;
    private static final int FEWEST = 3;
    private static final int MOST = 5;

    private final World world;
    private final IdealLog log;
    private final SimRandom random;
    private boolean polls;
    private boolean busy;

    VoterTraffic(World world) {
        this.world = world;
        this.log = world.log();
        this.random = world.random().stream("voters");
    }

    /** After a forced recovery, adds voters until there are three again. */
    void restore() {
        startPolling();
        VoterSet now = log.voters();
        if (now.voters().size() < FEWEST) {
            int node = 1 + random.nextInt(world.plan().shape().nodes());
            if (!busy && now.on(node).isEmpty()) {
                change(new ChangeRequest(0, node, false), STEPS);
            }
            world.scheduler().after(POLL_NANOS, "restore the voters", this::restore);
        }
    }

    private void startPolling() {
        if (!polls) {
            polls = true;
            poll();
        }
    }

    void begin(Fault fault) {
        startPolling();
        if (busy) {
            return; // the leader refuses a second change
        }
        VoterSet now = log.voters();
        int node = fault.node();
        boolean votes = now.on(node).isPresent();
        if (votes && fault.amount() % 4 == 0 && log.outlives(node)) {
            world.kill(node, true);
            log.endVote(node);
            change(new ChangeRequest(node, node, false), STEPS);
        } else if (votes && fault.amount() % 4 == 1 && now.voters().size() > FEWEST) {
            change(new ChangeRequest(node, 0, false), steps());
        } else if (!votes && fault.amount() % 2 == 1 && now.voters().size() < MOST) {
            change(new ChangeRequest(0, node, false), steps());
        } else if (!votes) {
            change(new ChangeRequest(random.pick(now.voters()).nodeId(), node, false), steps());
        }
    }

    private int steps() {
        return random.nextInt(4) == 0 ? 1 + random.nextInt(5) : STEPS;
    }

    /** Nodes without a vote ask now and then who has one. */
    private void poll() {
        VoterSet now = log.voters();
        for (int node = 1; node <= world.plan().shape().nodes(); node++) {
            RunningNode running = world.running(node);
            int asked = node;
            if (running != null
                    && log.reachable().stream()
                            .anyMatch(voter -> !world.network().isBlocked(asked, voter)
                                    && !world.network().isBlocked(voter, asked))) {
                running.learn(now);
            }
        }
        world.scheduler().after(POLL_NANOS, "asking who votes", this::poll);
    }

    private void change(ChangeRequest wish, int steps) {
        busy = steps > 0 && !isDone(wish);
        if (busy) {
            world.scheduler()
                    .after(
                            STEP_NANOS,
                            "change who votes",
                            () -> change(new ChangeRequest(wish.remove(), wish.add(), true), steps - 1));
        }
    }

    /** Takes the next step, if there is a leader that can. */
    private boolean isDone(ChangeRequest wish) {
        int leader = log.leader();
        if (leader == 0 || !log.isReady(leader)) {
            return false;
        }
        Optional<VoterSet.Voter> newcomer = Optional.empty();
        if (wish.add() != 0) {
            RunningNode running = world.running(wish.add());
            if (running == null) {
                return false;
            }
            newcomer = Optional.of(running.grantVote());
        }
        VoterSet now = log.voters();
        VoterPlan.Step next =
                VoterPlan.next(wish, new View(now, log.voterOn(leader).name(), log.reachable(), newcomer));
        if (next instanceof HandOver handOver) {
            log.handOver(handOver.to().nodeId());
        } else if (next instanceof Change change) {
            List<VoterSet.Voter> to = change.to();
            log.changeVoters(now, to);
        } else {
            return next instanceof VoterPlan.Done;
        }
        return false;
    }
}
