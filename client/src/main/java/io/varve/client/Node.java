// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * A node of the cluster. <i>Immutable.</i>
 *
 * @param id the node id, which is at least 1
 * @param host the advertised host of the listener that received the request
 * @param port the advertised port of that listener
 * @param rack the node's rack; empty if it has none
 * @param fenced true if the node is fenced or stalled, so that clients should avoid it. A fenced node leads no partition, and a
 *     stalled node only those that no other replica can lead.
 */
public record Node(int id, String host, int port, String rack, boolean fenced) {}
