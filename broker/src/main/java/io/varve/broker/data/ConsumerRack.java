// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

/**
 * Where a consumer runs.
 *
 * @param name empty if the consumer has not named a rack
 * @param followsRedirects whether it understands {@link ReadHandle#PREFERRED_REPLICA}; otherwise the rack only labels the metrics
 */
public record ConsumerRack(String name, boolean followsRedirects) {
    public ConsumerRack {
        name = name.strip(); // as the setting node.rack is
    }
}
