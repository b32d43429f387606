// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;

/**
 * The options of a {@link Table} or a {@link FoldedTable}. <i>Immutable.</i>
 *
 * @param timeout how long a read, a sync or an update waits for the table
 * @param allowsMissingRecords whether the topic may lose records that the state depends on. Otherwise a table refuses a topic with a retention
 *     limit, and a fold also one that is compacted or was trimmed
 */
public record TableOptions(Duration timeout, boolean allowsMissingRecords) {
    /** Waits for one minute, and refuses a topic that loses records. */
    public static final TableOptions DEFAULT = new TableOptions(Duration.ofMinutes(1), false);

    public TableOptions {
        if (!timeout.isPositive() || timeout.toDays() > 0) {
            throw new IllegalArgumentException(
                    "the timeout is " + timeout.toMillis() + " ms, but must be above 0 and below a day");
        }
    }

    /** Returns a copy with another timeout. */
    public TableOptions timeout(Duration value) {
        return new TableOptions(value, allowsMissingRecords);
    }

    /** Returns a copy that accepts any topic. Keys then look absent, or lack their first events, in a table that starts after the loss. */
    public TableOptions allowMissingRecords() {
        return new TableOptions(timeout, true);
    }
}
