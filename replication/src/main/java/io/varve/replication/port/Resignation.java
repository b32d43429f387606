// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.port;

import io.varve.replication.RejectReason;

/**
 * A replica's report to the controller that it cannot lead. <i>Immutable.</i>
 *
 * @param leaderEpoch the epoch that the replica gives up
 * @param reopened whether its log is open again, so that it may be elected for the next epoch
 * @param recordsLost whether it may have lost acknowledged records, because the contents of a disk are unknown after a failed flush
 */
public record Resignation(int leaderEpoch, RejectReason reason, String detail, boolean reopened, boolean recordsLost) {}
