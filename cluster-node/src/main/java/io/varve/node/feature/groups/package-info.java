// SPDX-License-Identifier: Apache-2.0
/** Connects the group coordinator to the node. */
@NullMarked
package io.varve.node.feature.groups;

import org.jspecify.annotations.NullMarked;
