// SPDX-License-Identifier: Apache-2.0
package io.varve.pubsub.link;

/** The process that a frame came from. <i>Immutable.</i> */
public record Origin(int nodeId, long incarnation) {}
