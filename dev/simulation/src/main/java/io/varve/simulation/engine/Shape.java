// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.engine;

import java.util.Locale;

/**
 * How large a simulated cluster is. <i>Immutable.</i> Nodes are 1 to {@code nodes}; the first {@code voters} of them vote.
 *
 * @param partitions of all topics at the beginning
 * @param faultsEndNanos when everything is healed and no fault begins any more
 * @param endNanos when the run ends
 */
public record Shape(
        int nodes,
        int voters,
        int partitions,
        int producers,
        int consumers,
        long faultsEndNanos,
        long endNanos,
        Extras extras) {

    private static final long SECOND = 1_000_000_000L;
    private static final String TRANSACTIONS = " transactions";
    private static final String QUEUES = " queues";
    private static final String WITH_MQTT = " mqtt";
    private static final String WITH_HEALING = " healing";
    private static final String WITH_MIRRORING = " mirroring";
    private static final String WITH_TIERING = " tiering";
    private static final String WITH_STALLS = " stalls";
    private static final String WITH_SMALL_DISKS = " small-disks";
    private static final String WITH_DAMAGE = " damage";
    private static final String WITH_CLOCKS = " clocks";

    /**
     * Five nodes, three voters, eight partitions; faults for half a minute, then more than the 37 s that the slowest rules need together: a connection that
     * holds what is under way, until it is given up, and 30 s of prompt flushes for a member that seemed to have stalled in them.
     */
    public static final Shape USUAL = new Shape(5, 3, 8, 4, 3, 30 * SECOND, 72 * SECOND);

    /**
     * Four nodes, whose only clients are MQTT devices and the operator. A run ends as soon as it has settled. The limit allows for a shared subscription, which
     * may notice only after a minute that a member is gone.
     */
    public static final Shape MQTT = new Shape(
            4,
            3,
            2,
            0,
            0,
            20 * SECOND,
            150 * SECOND,
            new Extras(0, false, false, true, false, false, false, false, false, false, false));

    /**
     * Four nodes, of which one is lost for good, and a fifth that joins. The scenario has its own topics and clients, and a run ends as soon as the
     * cluster has healed and stayed so.
     */
    public static final Shape HEALING = new Shape(
            5,
            3,
            8,
            0,
            0,
            16 * SECOND,
            150 * SECOND,
            new Extras(0, false, false, false, true, false, false, false, false, false, false));

    /**
     * Three nodes that mirror a model source; the plans of some seeds add a fourth. The scenario has its own topics and clients, and a run ends as
     * soon as it has settled.
     */
    public static final Shape MIRRORING = new Shape(
            3,
            3,
            3,
            0,
            0,
            16 * SECOND,
            150 * SECOND,
            new Extras(0, false, false, false, false, true, false, false, false, false, false));

    /** Three nodes with an object store, or four in some seeds. As with {@link #MIRRORING}, the scenario has its own topics and clients. */
    public static final Shape TIERING = new Shape(
            3,
            3,
            3,
            0,
            0,
            16 * SECOND,
            110 * SECOND,
            new Extras(0, false, false, false, false, false, true, false, false, false, false));

    /** Tiering, mirroring, queues and healing on the same topics. */
    public static final Shape COMBINED = ofScenarios(true, true, true).withQueues(true);

    /**
     * The clients that only some runs have.
     *
     * @param members of groups; without any there are no groups
     * @param transactions whether there are transactional clients and conditional appends
     * @param queues whether there are queues and their workers
     * @param mqtt whether MQTT devices and their topics replace the usual topics
     * @param healing whether the scenario of healing replaces the usual topics and clients
     * @param mirroring whether the scenario of mirroring does
     * @param tiering whether the scenario of tiered storage does
     * @param stalls whether the run has one lasting fault, during which liveness is checked
     * @param clocks whether the nodes run the cluster clock, and wall clocks jump by a year
     */
    public record Extras(
            int members,
            boolean transactions,
            boolean queues,
            boolean mqtt,
            boolean healing,
            boolean mirroring,
            boolean tiering,
            boolean stalls,
            boolean smallDisks,
            boolean damage,
            boolean clocks) {}

    /** Without groups, transactions and queues. */
    public Shape(
            int nodes, int voters, int partitions, int producers, int consumers, long faultsEndNanos, long endNanos) {
        this(
                nodes,
                voters,
                partitions,
                producers,
                consumers,
                faultsEndNanos,
                endNanos,
                new Extras(0, false, false, false, false, false, false, false, false, false, false));
    }

    /**
     * Returns {@link #USUAL}, with transactions for one seed in four. These include half of the seeds that a campaign runs twice. One seed in four has
     * queues, and half of those have transactions too.
     */
    public static Shape usual(long seed) {
        return USUAL.withTransactions(seed % 4 == 2).withQueues(seed % 8 == 3 || seed % 8 == 6);
    }

    /**
     * Returns a cluster with light traffic for one lasting fault. Groups, transactions, queues and MQTT each run in one seed in sixteen, and
     * in another the fault outlasts the periods of P67.
     */
    public static Shape forStall(long seed) {
        SimRandom random = new SimRandom(seed).stream("shape");
        int nodes = random.nextInt(3) == 0 ? 5 : 3;
        int voters = random.nextBoolean() ? nodes : 3;
        long variant = seed % 16;
        boolean mqtt = variant == 12;
        long faultsEndNanos = (variant == 15 ? 50 : variant % 4 == 0 ? 22 : 18) * SECOND;
        return new Shape(
                nodes,
                voters,
                mqtt ? 2 : 4,
                mqtt ? 0 : 1,
                0,
                faultsEndNanos,
                faultsEndNanos + (mqtt ? 130 : 60) * SECOND,
                new Extras(
                        variant == 0 ? 2 : 0,
                        variant == 4,
                        variant == 8,
                        mqtt,
                        false,
                        false,
                        false,
                        true,
                        false,
                        false,
                        false));
    }

    /** Returns the cluster for these scenarios, of which there must be at least one. */
    public static Shape ofScenarios(boolean healing, boolean mirroring, boolean tiering) {
        Shape largest = healing ? HEALING : mirroring ? MIRRORING : TIERING;
        return largest.with(
                new Extras(0, false, false, false, healing, mirroring, tiering, false, false, false, false));
    }

    /** Whether healing, mirroring or tiering replaces the usual topics and clients. */
    public boolean hasScenario() {
        return healing() || mirroring() || tiering();
    }

    /** Returns the time from which clients behave well, and no request is delayed or lost on purpose. */
    public long calmNanos() {
        return stalls() ? 0 : faultsEndNanos;
    }

    public boolean stalls() {
        return extras.stalls();
    }

    public boolean smallDisks() {
        return extras.smallDisks();
    }

    public boolean damage() {
        return extras.damage();
    }

    public boolean clocks() {
        return extras.clocks();
    }

    public int members() {
        return extras.members();
    }

    public boolean transactions() {
        return extras.transactions();
    }

    public boolean queues() {
        return extras.queues();
    }

    public boolean mqtt() {
        return extras.mqtt();
    }

    public boolean healing() {
        return extras.healing();
    }

    public boolean mirroring() {
        return extras.mirroring();
    }

    public boolean tiering() {
        return extras.tiering();
    }

    public Shape withMembers(int newMembers) {
        return with(new Extras(
                newMembers,
                transactions(),
                queues(),
                mqtt(),
                healing(),
                mirroring(),
                tiering(),
                stalls(),
                smallDisks(),
                damage(),
                clocks()));
    }

    public Shape withTransactions(boolean enabled) {
        return with(new Extras(
                members(),
                enabled,
                queues(),
                mqtt(),
                healing(),
                mirroring(),
                tiering(),
                stalls(),
                smallDisks(),
                damage(),
                clocks()));
    }

    public Shape withQueues(boolean enabled) {
        return with(new Extras(
                members(),
                transactions(),
                enabled,
                mqtt(),
                healing(),
                mirroring(),
                tiering(),
                stalls(),
                smallDisks(),
                damage(),
                clocks()));
    }

    /** Returns a run whose disks fill up. One seed in five has tiered and compacted topics, and one in five consumer groups. */
    public static Shape withSmallDisks(long seed) {
        Shape base = seed % 5 == 4 ? TIERING : usual(seed).withMembers(seed % 5 == 0 ? 4 : 0);
        return base.with(new Extras(
                base.members(),
                base.transactions(),
                base.queues(),
                false,
                false,
                false,
                base.tiering(),
                false,
                true,
                false,
                false));
    }

    /** Returns a run with damage on several nodes. One seed in three has tiered and compacted topics, and half of the others transactions. */
    public static Shape withDamage(long seed) {
        Shape base = seed % 3 == 1 ? TIERING : usual(seed).withTransactions(seed % 2 == 0);
        return base.with(new Extras(
                0, base.transactions(), base.queues(), false, false, false, base.tiering(), false, false, true, false));
    }

    /** Returns a run with jumps of a year. Two seeds in five have tiering, two MQTT, and the others groups with transactions or queues. */
    public static Shape withClocks(long seed) {
        Shape usual = USUAL.withMembers(4).withTransactions(seed % 2 == 0).withQueues(seed % 2 == 1);
        Shape base = seed % 5 == 0 ? usual : seed % 5 <= 2 ? TIERING : MQTT;
        return base.with(new Extras(
                base.members(),
                base.transactions(),
                base.queues(),
                base.mqtt(),
                false,
                false,
                base.tiering(),
                false,
                false,
                false,
                true));
    }

    private Shape with(Extras changed) {
        return new Shape(nodes, voters, partitions, producers, consumers, faultsEndNanos, endNanos, changed);
    }

    Shape withNodes(int newNodes) {
        return new Shape(newNodes, voters, partitions, producers, consumers, faultsEndNanos, endNanos, extras);
    }

    public Shape withLoad(int newPartitions, int newProducers, int newConsumers) {
        return new Shape(nodes, voters, newPartitions, newProducers, newConsumers, faultsEndNanos, endNanos, extras);
    }

    @Override
    public String toString() {
        String text = String.format(
                Locale.ROOT,
                "nodes=%d voters=%d partitions=%d producers=%d consumers=%d faultsEnd=%dus end=%dus",
                nodes,
                voters,
                partitions,
                producers,
                consumers,
                faultsEndNanos / 1000,
                endNanos / 1000);
        return text
                + (members() == 0 ? "" : " members=" + members())
                + (transactions() ? TRANSACTIONS : "")
                + (queues() ? QUEUES : "")
                + (mqtt() ? WITH_MQTT : "")
                + (healing() ? WITH_HEALING : "")
                + (mirroring() ? WITH_MIRRORING : "")
                + (tiering() ? WITH_TIERING : "")
                + (stalls() ? WITH_STALLS : "")
                + (smallDisks() ? WITH_SMALL_DISKS : "")
                + (damage() ? WITH_DAMAGE : "")
                + (clocks() ? WITH_CLOCKS : "");
    }

    static Shape parse(String text) {
        long[] values = new long[8];
        String[] words = text.replace(TRANSACTIONS, "")
                .replace(QUEUES, "")
                .replace(WITH_MQTT, "")
                .replace(WITH_HEALING, "")
                .replace(WITH_MIRRORING, "")
                .replace(WITH_TIERING, "")
                .replace(WITH_STALLS, "")
                .replace(WITH_SMALL_DISKS, "")
                .replace(WITH_DAMAGE, "")
                .replace(WITH_CLOCKS, "")
                .trim()
                .split(" +", -1);
        String[] names = {"nodes", "voters", "partitions", "producers", "consumers", "faultsEnd", "end", "members"};
        int wanted = words.length < names.length ? names.length - 1 : names.length; // the last one may be left out
        for (int i = 0; i < wanted; i++) {
            if (i >= words.length || !words[i].startsWith(names[i] + "=")) {
                throw new IllegalArgumentException(names[i] + "= is missing in: " + text);
            }
            String value = words[i].substring(names[i].length() + 1);
            values[i] = Long.parseLong(value.endsWith("us") ? value.substring(0, value.length() - 2) : value);
        }
        return new Shape(
                (int) values[0],
                (int) values[1],
                (int) values[2],
                (int) values[3],
                (int) values[4],
                values[5] * 1000,
                values[6] * 1000,
                new Extras(
                        (int) values[7],
                        text.contains(TRANSACTIONS),
                        text.contains(QUEUES),
                        text.contains(WITH_MQTT),
                        text.contains(WITH_HEALING),
                        text.contains(WITH_MIRRORING),
                        text.contains(WITH_TIERING),
                        text.contains(WITH_STALLS),
                        text.contains(WITH_SMALL_DISKS),
                        text.contains(WITH_DAMAGE),
                        text.contains(WITH_CLOCKS)));
    }
}
