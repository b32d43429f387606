// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction.machine;

import java.util.function.LongSupplier;

/** The identity under which a producer writes. <i>Immutable.</i> */
public record ProducerIdAndEpoch(long id, short epoch) {
    /** The highest epoch that a producer may use. The next one is left for the marker that ends its transaction (T5). */
    public static final short EPOCH_MAX = Short.MAX_VALUE - 1;

    static ProducerIdAndEpoch first(LongSupplier newProducerId) {
        return new ProducerIdAndEpoch(newProducerId.getAsLong(), (short) 0);
    }

    ProducerIdAndEpoch nextEpoch() {
        return new ProducerIdAndEpoch(id, (short) (epoch + 1));
    }

    /** Returns the identity that follows this one, with a new producer id if the epochs are used up. */
    ProducerIdAndEpoch next(LongSupplier newProducerId) {
        return epoch >= EPOCH_MAX ? first(newProducerId) : nextEpoch();
    }

    @Override
    public String toString() {
        return "producer " + id + " in epoch " + epoch;
    }
}
