// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.run;

import io.varve.simulation.engine.StallKind;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** Judges whether a campaign has checked enough: its exemptions must stay within their bounds, and it must reach the rare events of its mode. */
final class Coverage {
    /** The shares of fewer seeds vary too much to be judged. */
    static final int SEEDS_MIN = 250;

    private static final int BOUND_PERCENT = 5;

    /** The model of a mirror's source truncates its logs in one seed in six, and a wall clock jumps in one seed in three. */
    private static final Map<String, Integer> OTHER_BOUNDS_PERCENT =
            Map.of("mirroring: copied batches", 8, "tiering: purges", 50, "damage: recoveries", 1);

    private Coverage() {}

    /** Returns a line for each exempted share. */
    static List<String> report(Tally tally) {
        return tally.shares().stream().map(Coverage::describe).toList();
    }

    /** Returns the reasons for which the campaign fails. */
    static List<String> failures(Tally tally, Mode mode) {
        return Stream.concat(
                        tally.shares().stream()
                                .filter(share -> share.percent() > boundPercent(share))
                                .map(Coverage::describe),
                        rareEvents(mode).stream()
                                .filter(event -> tally.seedsWith(event) == 0)
                                .map(event -> "no seed reached the rare event '" + event + "'"))
                .toList();
    }

    private static String describe(Tally.Share share) {
        return String.format(
                Locale.ROOT,
                "%s exempted: %d of %d, or %.2f %%; the bound is %d %%",
                share.name(),
                share.exempted(),
                share.exempted() + share.checked(),
                share.percent(),
                boundPercent(share));
    }

    private static int boundPercent(Tally.Share share) {
        return OTHER_BOUNDS_PERCENT.getOrDefault(share.name(), BOUND_PERCENT);
    }

    /** Each event occurs in at least 4 % of its mode's seeds, so fewer than one in 25,000 blocks of 250 seeds miss it by chance. */
    static List<String> rareEvents(Mode mode) {
        return switch (mode) {
            case DEFAULT ->
                List.of(
                        "logs: acknowledgements checked after a loss",
                        "logs: group assignments checked",
                        "transactions: coordinator failovers",
                        "queues: leader changes with stored locks");
            case TRANSACTIONS ->
                List.of(
                        "logs: acknowledgements checked after a loss",
                        "transactions: outcomes checked after a loss",
                        "transactions: coordinator failovers",
                        "transactions: aborts by timeout",
                        "transactions: aborts by fencing",
                        "transactions: commits with offsets");
            case QUEUES ->
                List.of(
                        "logs: acknowledgements checked after a loss",
                        "queues: deliveries checked after a loss",
                        "queues: leader changes with stored locks",
                        "queues: passes of retention held",
                        "queues: unanswered questions of retention",
                        "queues: FENCED_STATE_EPOCH",
                        "queues: POLICY_VIOLATION");
            case MQTT ->
                List.of(
                        "MQTT: records appended again",
                        "MQTT: dropped as RETAINED_LIMIT",
                        "MQTT: seeds with only a rolling restart");
            case HEALING ->
                List.of(
                        "healing: reassignments of the operator",
                        "healing: corrected reassignments",
                        "healing: replaced replicas",
                        "healing: moves for balance");
            case MIRRORING ->
                List.of(
                        "mirroring: batches copied after an adoption",
                        "mirroring: pauses as DIVERGED",
                        "mirroring: transactions aborted by a promotion",
                        "mirroring: transactions aborted in a gap",
                        "mirroring: groups moved without a promotion");
            case TIERING -> rareTieringEvents();
            case COMBINED ->
                List.of(
                        "queues: remote reads of tiered topics",
                        "queues: remote reads of tiered mirrors",
                        "queues: remote reads of tiered promoted topics",
                        "queues: remote reads of restored topics",
                        "queues: deliveries checked after a loss",
                        "healing: new replicas of tiered topics",
                        "healing: new replicas of tiered mirrors",
                        "healing: new replicas of tiered promoted topics",
                        "healing: new replicas of restored topics",
                        "healing: new replicas of __queue_state",
                        "healing: balances verified",
                        "mirroring: batches copied after an adoption");
            case SMALL_DISKS -> rareDiskEvents();
            case DAMAGE -> rareDamageEvents();
            case CLOCKS ->
                List.of("MQTT: sessions expired", "tiering: purges checked", "logs: group assignments checked");
            case STALLS -> rareStallEvents();
        };
    }

    private static List<String> rareTieringEvents() {
        return List.of(
                "logs: acknowledgements checked after a loss",
                "logs: producer states checked after a reset",
                "tiering: resets after a loss",
                "tiering: manifests recreated in an emptied prefix",
                "tiering: compacted partitions restored",
                "tiering: compactions that spilled",
                "tiering: compactions that skipped a segment",
                "tiering: cuts compared",
                "tiering: outages outlasted");
    }

    private static List<String> rareDiskEvents() {
        return List.of(
                "disks: freed by retention or a trim",
                "disks: full on several nodes at once",
                "disks: full when the faults end");
    }

    private static List<String> rareDamageEvents() {
        return List.of(
                "damage: all replicas of a partition",
                "damage: in compacted logs",
                "damage: crashes planned in a patch",
                "damage: patches",
                "damage: final values compared");
    }

    private static List<String> rareStallEvents() {
        return Stream.concat(
                        Stream.of(
                                "controllers replaced",
                                "nodes marked",
                                "nodes fenced",
                                "nodes cut off",
                                "sole replicas kept by a marked node",
                                "groups resumed",
                                "transactions resumed",
                                "queues resumed",
                                "MQTT resumed"),
                        Stream.of(StallKind.values()).map(StallKind::name))
                .map(event -> "stalls: " + event)
                .toList();
    }
}
