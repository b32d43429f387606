// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

/** The process that a frame came from. <i>Immutable.</i> */
public record PeerProcess(int nodeId, long incarnation) {}
