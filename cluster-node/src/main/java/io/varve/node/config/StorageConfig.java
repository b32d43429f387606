// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.nio.file.Path;

/**
 * The node's storage settings. <i>Immutable.</i>
 *
 * @param directory holds the partition logs and their checkpoints
 * @param raftDirectory holds the metadata quorum's log and snapshots
 */
public record StorageConfig(Path directory, Path raftDirectory, ScrubConfig scrub) {}
