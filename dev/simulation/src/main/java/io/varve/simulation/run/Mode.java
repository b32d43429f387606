// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.run;

import io.varve.simulation.engine.Shape;

/** The kinds of campaigns. */
enum Mode {
    DEFAULT,
    TRANSACTIONS,
    QUEUES,
    MQTT,
    HEALING,
    MIRRORING,
    TIERING,
    STALLS,
    COMBINED,
    SMALL_DISKS,
    DAMAGE,
    CLOCKS;

    Shape shape(long seed) {
        return switch (this) {
            case DEFAULT -> Shape.usual(seed);
            case TRANSACTIONS -> Shape.usual(seed).withTransactions(true);
            case QUEUES -> Shape.usual(seed).withQueues(true);
            case STALLS -> Shape.forStall(seed);
            case SMALL_DISKS -> Shape.withSmallDisks(seed);
            case DAMAGE -> Shape.withDamage(seed);
            case CLOCKS -> Shape.withClocks(seed);
            case MQTT -> Shape.MQTT;
            case HEALING -> Shape.HEALING;
            case MIRRORING -> Shape.MIRRORING;
            case TIERING -> Shape.TIERING;
            case COMBINED -> Shape.COMBINED;
        };
    }
}
