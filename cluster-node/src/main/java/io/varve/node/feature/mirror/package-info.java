// SPDX-License-Identifier: Apache-2.0
/** Connects mirroring to the node. */
@NullMarked
package io.varve.node.feature.mirror;

import org.jspecify.annotations.NullMarked;
