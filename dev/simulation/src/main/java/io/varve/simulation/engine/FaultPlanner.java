// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.engine;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Draws plans of faults. Each seed has classes of its own, each at a rate of its own: what all seeds have a little of, none has enough of to find what only a
 * lot of it, without anything else, would find. One seed in ten has no faults or only a slow node, and one in ten a single class.
 *
 * <p>Machines lose their power together in one seed of four only: where that happens, a {@code written} topic may lose records, as it says, and a check that
 * excuses a loss sees less.
 */
public final class FaultPlanner {
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1000 * MILLI;
    public static final long YEAR_MILLIS = 365 * 86_400_000L;
    private static final long BEGIN_NANOS = 3 * SECOND;

    /** By then the topics exist, and the nodes have had their time to connect (P65). */
    private static final long STALL_NANOS = 5 * SECOND;

    private final SimRandom random;
    private final Shape shape;
    private final boolean blackouts; // several machines lose their power at once
    private final List<Integer> nodes = new ArrayList<>();

    private FaultPlanner(SimRandom random, Shape shape) {
        this.random = random;
        this.shape = shape;
        this.blackouts = random.stream("blackouts").nextInt(4) == 0;
        for (int node = 1; node <= shape.nodes(); node++) {
            nodes.add(node);
        }
    }

    /** Drawn apart: the plans of all other faults stay what they are. */
    private static final List<FaultClass> APART = List.of(
            FaultClass.LATE_LIMBO,
            FaultClass.POWER_FLICKER,
            FaultClass.BIT_ROT,
            FaultClass.MOVE,
            FaultClass.DUTY,
            FaultClass.EVACUATION,
            FaultClass.VOTERS,
            FaultClass.QUORUM_LOSS,
            FaultClass.SLOW_NODE);

    /**
     * Runs with healing leave these out. The lost node is the one loss of data that the guarantees cover, the scenario has its own operator, and
     * a slow node takes longer to be marked than the faults last.
     */
    private static final Set<FaultClass> NOT_WITH_HEALING = EnumSet.of(
            FaultClass.DISK_SWAP,
            FaultClass.OLD_DISK,
            FaultClass.POWER_FLICKER,
            FaultClass.BIT_ROT,
            FaultClass.QUORUM_LOSS,
            FaultClass.VOTERS,
            FaultClass.SLOW_NODE,
            FaultClass.MOVE,
            FaultClass.DUTY,
            FaultClass.EVACUATION,
            FaultClass.TOPIC_CREATE,
            FaultClass.TOPIC_DELETE,
            FaultClass.TOPIC_RECREATE,
            FaultClass.PARTITION_ADD,
            FaultClass.MIN_ISR,
            FaultClass.PREFERRED_ELECTION,
            FaultClass.OPERATOR);

    /** Runs with mirroring or tiering leave these out. The scenario owns the topics, and a slow node outlasts the faults. */
    private static final Set<FaultClass> NOT_WITH_MIRRORING = EnumSet.of(
            FaultClass.SLOW_NODE,
            FaultClass.TOPIC_CREATE,
            FaultClass.TOPIC_DELETE,
            FaultClass.TOPIC_RECREATE,
            FaultClass.PARTITION_ADD);

    private static final Set<FaultClass> NOT_WITH_DAMAGE =
            EnumSet.of(FaultClass.DISK_SWAP, FaultClass.OLD_DISK, FaultClass.POWER_FLICKER, FaultClass.QUORUM_LOSS);

    /** With fewer voters, a wrong one would not be a minority. */
    private static final Set<FaultClass> NOT_WITH_CLOCKS =
            EnumSet.of(FaultClass.WALL_JUMP, FaultClass.CLOCK_RATE, FaultClass.VOTERS, FaultClass.QUORUM_LOSS);

    /** The plan of a seed: the same for ever, as long as nobody changes this class. */
    public static FaultPlan plan(long seed, Shape shape) {
        FaultPlan plan = usualPlan(seed, shape);
        return shape.damage() ? withDamage(plan) : shape.clocks() ? withYearJumps(plan) : plan;
    }

    /** Replaces the faults of clocks. Either all clocks jump together, or those of one voter and of the other nodes jump on their own. */
    private static FaultPlan withYearJumps(FaultPlan plan) {
        SimRandom random = new SimRandom(plan.seed()).stream("year jumps");
        FaultPlanner planner = new FaultPlanner(random, plan.shape());
        List<Fault> faults = new ArrayList<>(plan.faults());
        faults.removeIf(fault -> NOT_WITH_CLOCKS.contains(fault.what()));
        int voter = 1 + random.nextInt(plan.shape().voters());
        List<List<Integer>> groups = random.nextInt(3) == 0
                ? List.of(planner.nodes)
                : planner.nodes.stream()
                        .filter(node -> node == voter || node > plan.shape().voters())
                        .map(List::of)
                        .toList();
        long end = plan.shape().faultsEndNanos();
        for (List<Integer> group : groups) {
            long at = random.between(BEGIN_NANOS, end / 2);
            long millis = random.nextBoolean() ? YEAR_MILLIS : -YEAR_MILLIS;
            faults.add(new Fault(at, FaultClass.WALL_JUMP, group, 0, millis));
            if (group.size() > 1 || random.nextBoolean()) { // A minority may stay wrong until the end.
                faults.add(
                        new Fault(random.between(at + SECOND, end - MILLI), FaultClass.WALL_JUMP, group, 0, -millis));
            }
            faults.add(planner.fault(FaultClass.CRASH, random.between(at, end - MILLI)));
        }
        return plan.with(faults);
    }

    /** Adds bursts of damage, each of which aims at all replicas of one partition. Lost disks would take the copies that the damage spares. */
    private static FaultPlan withDamage(FaultPlan plan) {
        SimRandom random = new SimRandom(plan.seed()).stream("damage");
        List<Fault> faults = new ArrayList<>(plan.faults());
        faults.removeIf(fault -> NOT_WITH_DAMAGE.contains(fault.what()));
        for (long bursts = random.between(4, 24); bursts > 0; bursts--) {
            long at = random.between(BEGIN_NANOS, plan.shape().faultsEndNanos() - SECOND);
            int partition = random.nextInt(1 << 30);
            for (int node = 1; node <= plan.shape().nodes(); node++) {
                faults.add(
                        new Fault(at + random.nextLong(20) * MILLI, FaultClass.BIT_ROT, List.of(node), 0, partition));
            }
        }
        return plan.with(faults);
    }

    private static FaultPlan usualPlan(long seed, Shape shape) {
        SimRandom random = new SimRandom(seed).stream("plan");
        if (shape.stalls()) {
            long at = random.between(STALL_NANOS, STALL_NANOS + SECOND);
            return new FaultPlan(seed, shape, List.of(new FaultPlanner(random, shape).fault(FaultClass.STALL, at)));
        }
        if (shape.hasScenario()) {
            // A further node lets replicas move and does not vote, but it nearly doubles the cost of a run.
            Shape sized = !shape.healing() && seed % 4 == 0 ? shape.withNodes(shape.nodes() + 1) : shape;
            FaultPlanner planner = new FaultPlanner(random, sized);
            List<Fault> faults = planner.draw();
            if (shape.tiering() && seed % 3 == 0) {
                planner.addBlackouts(faults);
            }
            Set<FaultClass> leftOut = shape.healing() ? NOT_WITH_HEALING : NOT_WITH_MIRRORING;
            faults.removeIf(fault -> leftOut.contains(fault.what()));
            if (shape.mirroring() && shape.tiering()) {
                // Mirrors are tiered at any time, and the checks cannot follow a recovery that forgets it.
                faults.removeIf(fault -> fault.what() == FaultClass.QUORUM_LOSS);
            }
            return new FaultPlan(seed, sized, faults);
        }
        if (shape.mqtt()) {
            // The seeds without faults show that connections survive a rolling restart of the other nodes (M12).
            FaultPlanner planner = new FaultPlanner(random, shape);
            List<Fault> faults = planner.draw();
            return new FaultPlan(
                    seed,
                    shape,
                    faults.isEmpty() ? List.of(planner.fault(FaultClass.ROLLING_RESTART, BEGIN_NANOS)) : faults);
        }
        // One seed in four has groups: they cost time, and disturb nobody else's records.
        boolean groups = shape.members() == 0 && random.stream("members").nextInt(4) == 0;
        return new FaultPlan(seed, groups ? shape.withMembers(4) : shape, new FaultPlanner(random, shape).draw());
    }

    /** Once or twice, all nodes stall in their flushes and then lose their power, so that uploaded records of a {@code written} topic are on no disk (O5). */
    private void addBlackouts(List<Fault> faults) {
        SimRandom flips = random.stream("bit flips in blackouts");
        for (long count = random.between(1, 2); count > 0; count--) {
            long at = random.between(2 * BEGIN_NANOS, shape.faultsEndNanos() - SECOND);
            long stall = random.between(SECOND, BEGIN_NANOS);
            for (int node : nodes) {
                faults.add(new Fault(at - stall, FaultClass.FLUSH_STALL, List.of(node), stall + MILLI, 0));
            }
            faults.add(new Fault(at, FaultClass.POWER_LOSS, nodes, random.logUniform(20 * MILLI, SECOND), 0));
            if (flips.nextInt(3) == 0) { // The damaged log may become the only copy (P34).
                faults.add(new FaultPlanner(flips, shape).fault(FaultClass.BIT_ROT, at - MILLI));
            }
        }
    }

    /** Whether a tiering seed has blackouts, only {@code written} topics and frequent uploads, so that uploaded records are often lost (O5, O16). */
    public static boolean favoursLostUploads(long seed) {
        return seed % 6 == 3;
    }

    private List<Fault> draw() {
        Set<FaultClass> on = EnumSet.noneOf(FaultClass.class);
        int kind = random.nextInt(10);
        List<FaultClass> usual = new ArrayList<>(List.of(FaultClass.values()));
        usual.removeAll(APART);
        usual.remove(FaultClass.STALL);
        if (kind == 1) {
            on.add(random.pick(usual));
        } else if (kind > 1) {
            double share = 0.2 + 0.5 * random.nextDouble();
            for (FaultClass what : usual) {
                if (random.chance(share)) {
                    on.add(what);
                }
            }
        }
        List<Fault> faults = new ArrayList<>();
        double single = on.size() == 1 ? 5 : 1;
        for (FaultClass what : on) {
            draw(what, single, faults);
        }
        for (FaultClass what : APART) {
            SimRandom apart = random.stream(what.name());
            if (kind > 1
                    && apart.chance(what == FaultClass.QUORUM_LOSS || what == FaultClass.SLOW_NODE ? 0.15 : 0.35)) {
                new FaultPlanner(apart, shape).draw(what, 1, faults);
            }
        }
        // L13 has a deadline only when nothing else goes wrong.
        if (kind == 0 && !shape.mqtt() && random.nextInt(3) == 0) {
            faults.add(fault(FaultClass.SLOW_NODE, BEGIN_NANOS));
        }
        return faults;
    }

    private void draw(FaultClass what, double factor, List<Fault> into) {
        long span = shape.faultsEndNanos() - BEGIN_NANOS;
        double rate = what.perMinute() * factor * random.logUniform(300, 2000) / 1000;
        long meanNanos = (long) (60 * SECOND / rate);
        // The first one comes for sure, so that a class which is on means something.
        long at = BEGIN_NANOS + random.nextLong(Math.min(span, 2 * meanNanos));
        while (at < shape.faultsEndNanos()) {
            into.add(fault(what, at));
            at += MILLI + random.exponential(meanNanos);
        }
    }

    private Fault fault(FaultClass what, long at) {
        return switch (what) {
            case CRASH -> new Fault(at, what, some(random.chance(0.8) ? 1 : 2), downNanos(), 0);
            case POWER_LOSS -> new Fault(at, what, some(powerless()), downNanos(), 0);
            case CRASH_IN_IO -> new Fault(at, what, some(1), downNanos(), random.logUniform(1, 1000));
            case PAUSE -> new Fault(at, what, some(1), random.logUniform(MILLI, 40 * SECOND), 0);
            case STUTTER -> new Fault(at, what, some(1), lastNanos(), random.between(20, 400));
            case CLOCK_RATE -> new Fault(at, what, some(random.nextInt(2) + 1), lastNanos(), random.between(800, 1200));
            case WALL_JUMP -> new Fault(at, what, some(1), 0, random.between(-3_600_000, 3_600_000));
            case PARTITION, ONE_WAY ->
                new Fault(at, what, some(1 + random.nextInt(shape.nodes() / 2)), cutNanos(), random.nextInt(2));
            case HALF_OPEN ->
                new Fault(at, what, some(2), random.logUniform(100 * MILLI, 60 * SECOND), random.nextInt(2));
            case LIMBO -> new Fault(at, what, some(2), random.logUniform(100 * MILLI, 40 * SECOND), random.nextInt(2));
            case LATE_LIMBO ->
                new Fault(at, what, some(2), random.logUniform(300 * MILLI, 20 * SECOND), random.between(2, 11));
            case POWER_FLICKER ->
                new Fault(at, what, some(1), random.between(700 * MILLI, 2_000 * MILLI), random.between(320, 900));
            case BIT_ROT -> new Fault(at, what, some(1), 0, random.nextInt(1 << 30));
            case MOVE -> new Fault(at, what, List.of(), 0, random.nextInt(4));
            case DUTY -> new Fault(at, what, some(1), lastNanos(), 0);
            case EVACUATION -> new Fault(at, what, some(1), random.between(2 * SECOND, 12 * SECOND), 0);
            case VOTERS -> new Fault(at, what, some(1), 0, random.nextInt(1 << 10));
            case QUORUM_LOSS ->
                new Fault(at, what, List.of(1 + random.nextInt(shape.voters())), downNanos(), random.nextInt(3));
            case STALL -> stall(at);
            case STREAM_BREAK -> new Fault(at, what, some(2), 0, 0);
            case SLOW_LINK -> new Fault(at, what, some(2), lastNanos(), random.logUniform(2_000, 1_000_000));
            case SLOW_DISK -> new Fault(at, what, some(1), lastNanos(), random.logUniform(500, 300_000));
            case SLOW_NODE ->
                new Fault(at, what, some(1), random.between(20 * SECOND, 27 * SECOND), random.between(80, 200));
            case FLUSH_STALL -> new Fault(at, what, some(1), random.logUniform(300 * MILLI, 15 * SECOND), 0);
            case IO_ERROR -> new Fault(at, what, some(1), downNanos(), random.logUniform(1, 100));
            case DISK_FULL -> new Fault(at, what, some(1), lastNanos(), 0);
            case DISK_SWAP -> new Fault(at, what, some(1), downNanos(), 0);
            case OLD_DISK -> new Fault(at, what, some(1), downNanos(), random.logUniform(500, 20_000));
            case CONTROLLER_FAILOVER -> new Fault(at, what, List.of(), 0, 0);
            case AMBIGUOUS_COMMANDS, METADATA_SNAPSHOTS ->
                new Fault(at, what, List.of(), lastNanos(), random.logUniform(10, 400));
            case DELAYED_METADATA ->
                new Fault(at, what, some(1 + random.nextInt(2)), lastNanos(), random.logUniform(20, 3000));
            case TOPIC_CREATE -> new Fault(at, what, List.of(), 0, random.between(1, 3));
            case TOPIC_DELETE, PARTITION_ADD -> new Fault(at, what, List.of(), 0, random.nextInt(8));
            case TOPIC_RECREATE ->
                new Fault(at, what, List.of(), random.logUniform(MILLI, 2 * SECOND), random.nextInt(8));
            case MIN_ISR -> new Fault(at, what, List.of(), lastNanos(), random.nextInt(8));
            case PREFERRED_ELECTION, OPERATOR -> new Fault(at, what, List.of(), 0, 0);
            case ROLLING_RESTART ->
                new Fault(at, what, nodesInAnyOrder(), random.logUniform(100 * MILLI, 3 * SECOND), 0);
            case CONTROLLED_RESTART -> new Fault(at, what, some(1), downNanos(), 0);
        };
    }

    private Fault stall(long at) {
        List<Integer> ends = random.nextInt(3) == 0 ? List.of(1, 2 + random.nextInt(shape.nodes() - 1)) : some(2);
        // A node has about ten loops, so that kind is drawn more often.
        StallKind kind = random.nextInt(6) == 0 ? StallKind.STUCK_LOOP : random.pick(List.of(StallKind.values()));
        return new Fault(at, FaultClass.STALL, ends, shape.faultsEndNanos() - at, kind.ordinal());
    }

    private int powerless() {
        int drawn = random.nextInt(10);
        int together = drawn < 5 ? 1 : drawn < 8 ? 2 + random.nextInt(shape.nodes() - 1) : shape.nodes();
        return blackouts ? together : 1;
    }

    private List<Integer> nodesInAnyOrder() {
        List<Integer> all = new ArrayList<>(nodes);
        random.shuffle(all);
        return all;
    }

    private List<Integer> some(int count) {
        List<Integer> chosen = nodesInAnyOrder().subList(0, Math.min(count, nodes.size()));
        return Collections.unmodifiableList(chosen);
    }

    private long downNanos() {
        return random.logUniform(20 * MILLI, 15 * SECOND);
    }

    private long lastNanos() {
        return random.logUniform(500 * MILLI, 25 * SECOND);
    }

    private long cutNanos() {
        return random.logUniform(50 * MILLI, 25 * SECOND);
    }
}
