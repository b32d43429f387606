// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

/**
 * The leader of the metadata quorum, as this voter sees it. It may be stale. <i>Immutable.</i>
 *
 * @param nodeId 0 while no leader is known
 * @param self whether this node leads and is ready, i.e. has applied everything of earlier terms
 */
public record LeaderInfo(int nodeId, long term, boolean self) {}
