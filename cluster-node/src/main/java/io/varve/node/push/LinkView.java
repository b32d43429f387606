// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

/**
 * A snapshot of a link. <i>Immutable.</i>
 *
 * @param dataInFlightBytes the unacknowledged bytes on the data stream
 * @param catchUpInFlightBytes the unacknowledged bytes on the catch-up stream
 */
public record LinkView(boolean up, long dataInFlightBytes, long catchUpInFlightBytes) {}
