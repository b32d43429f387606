// SPDX-License-Identifier: Apache-2.0
/**
 * Checkpoints (O17), the purge of removed prefixes (O14) and restores (O18, O19). Their state is in the metadata and in the store, so another node can
 * take over at any step. Everything runs on one loop, and has no thread or clock of its own.
 */
@NullMarked
package io.varve.tiering.backup;

import org.jspecify.annotations.NullMarked;
