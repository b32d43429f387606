// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

/**
 * A snapshot of a link. <i>Immutable.</i>
 *
 * @param lastFailure why one of its streams last ended; empty while the link is up
 * @param queuedBytes the bytes that wait for the transport or for credit
 * @param dataInFlightBytes the unacknowledged bytes on the data stream
 * @param catchUpInFlightBytes the unacknowledged bytes on the catch-up stream
 */
public record LinkView(
        int nodeId,
        boolean up,
        String lastFailure,
        long queuedBytes,
        long dataInFlightBytes,
        long catchUpInFlightBytes) {}
