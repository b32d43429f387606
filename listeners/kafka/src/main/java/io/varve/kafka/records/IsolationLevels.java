// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.replication.ReadIsolation;
import org.apache.kafka.common.protocol.Errors;

/** Decodes the isolation level of Fetch and ListOffsets. */
final class IsolationLevels {
    private IsolationLevels() {}

    static ReadIsolation of(byte level) {
        return switch (level) {
            case 0 -> ReadIsolation.UNCOMMITTED;
            case 1 -> ReadIsolation.COMMITTED;
            default ->
                throw Errors.INVALID_REQUEST.exception(
                        "the isolation level must be 0 (read_uncommitted) or 1 (read_committed), but is " + level);
        };
    }
}
