// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.follower;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The truncation that a follower requests of its log.
 *
 * @param reset whether to delete the whole log and restart it at {@code toOffset}
 * @param producers the leader's encoded producer state for a log that will be empty, or null to derive the state from the log
 */
public record TruncationRequest(
        long toOffset, boolean reset, @Nullable ByteBuffer producers) {}
