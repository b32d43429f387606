// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.quota;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.Optional;

/** What a quota limits. */
public enum QuotaType {
    /** Bytes of batches per second. */
    PRODUCE("producer_byte_rate", 1, Double.MAX_VALUE, 10_000),
    /** Bytes of batches per second. */
    CONSUME("consumer_byte_rate", 1, Double.MAX_VALUE, 10_000),
    /**
     * The time that requests take, in percent of one thread. As in Kafka, a debt lasts for at most one quota window, and a client waits for
     * at most a second at a time, so that a pause of the node does not end its sessions.
     */
    REQUEST("request_percentage", 11, 11, 1_000),
    /** Created and deleted partitions per second, with the burst of Kafka's default quota window (KIP-599). */
    MUTATION("controller_mutation_rate", 11, Double.MAX_VALUE, 10_000);

    private final String key;

    /** Unused quota accumulates for this long. */
    final double burstSeconds;

    final double debtSecondsMax;

    /** A client asks again after this time, because its quota may have been raised. */
    private final int throttleMillisMax;

    QuotaType(String key, double burstSeconds, double debtSecondsMax, int throttleMillisMax) {
        this.key = key;
        this.burstSeconds = burstSeconds;
        this.debtSecondsMax = debtSecondsMax;
        this.throttleMillisMax = throttleMillisMax;
    }

    public static Optional<QuotaType> of(String key) {
        return Arrays.stream(values()).filter(type -> type.key.equals(key)).findFirst();
    }

    /** Kafka's name for it, which is also its key in the metadata. */
    public String key() {
        return key;
    }

    /** The longest time that a client is told to wait at once. */
    public int throttleMillisMax() {
        return throttleMillisMax;
    }

    public boolean isByteRate() {
        return this == PRODUCE || this == CONSUME;
    }

    /** Whether a quota can have this value. */
    public boolean accepts(double value) {
        return Double.isFinite(value) && (isByteRate() ? value >= 1 : value > 0);
    }

    /** Prints a value without an exponent or trailing zeros. */
    public static String text(double value) {
        return Double.isFinite(value)
                ? BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()
                : String.valueOf(value);
    }
}
