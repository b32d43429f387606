// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.run;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Judges whether a campaign has checked enough: its exemptions must stay within their bounds, and it must reach the rare events of its mode. */
final class Coverage {
    /** The shares of fewer seeds vary too much to be judged. */
    static final int SEEDS_MIN = 250;

    private static final int DEFAULT_BOUND_PERCENT = 5;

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
        return DEFAULT_BOUND_PERCENT;
    }

    /** Each event occurs in at least 4 % of its mode's seeds, so fewer than one in 25,000 blocks of 250 seeds miss it by chance. */
    static List<String> rareEvents(Mode mode) {
        return switch (mode) {
            case DEFAULT -> List.of("logs: acknowledgements checked after a loss");
            case TRANSACTIONS -> List.of("transactions: coordinator failovers");
            case QUEUES -> List.of("queues: leader changes with stored locks");
            case MQTT -> List.of("MQTT: records appended again");
            case HEALING -> List.of("healing: reassignments of the operator");
            case MIRRORING -> List.of("mirroring: batches copied after an adoption");
            case TIERING -> List.of("tiering: resets after a loss");
        };
    }
}
