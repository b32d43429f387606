// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

import io.varve.storage.EpochEntry;
import java.util.List;

/**
 * A contiguous part of a log's epoch chain. <i>Immutable.</i>
 *
 * @param entries at most {@link #MAX_ENTRIES} entries, oldest first
 * @param endOffset the end of the last of these epochs: the log end offset, or the start of the next epoch
 * @param complete whether the chain has no older entry
 */
public record EpochPage(List<EpochEntry> entries, long endOffset, boolean complete) {
    public static final int MAX_ENTRIES = 32;

    public EpochPage {
        entries = List.copyOf(entries);
    }
}
