// SPDX-License-Identifier: Apache-2.0
/**
 * This node's membership of the cluster: its registration and heartbeats, its node epoch on disk, and the blocks of producer
 * ids that it gets from the controller.
 */
@NullMarked
package io.varve.node.registration;

import org.jspecify.annotations.NullMarked;
