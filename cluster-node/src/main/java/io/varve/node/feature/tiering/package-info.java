// SPDX-License-Identifier: Apache-2.0
/** Connects tiered storage and its backups to the node. */
@NullMarked
package io.varve.node.feature.tiering;

import org.jspecify.annotations.NullMarked;
