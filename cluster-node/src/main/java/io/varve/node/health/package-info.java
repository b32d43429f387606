// SPDX-License-Identifier: Apache-2.0
/** The health of this node, which its parts report and its HTTP endpoint serves. */
@NullMarked
package io.varve.node.health;

import org.jspecify.annotations.NullMarked;
