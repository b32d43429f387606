// SPDX-License-Identifier: Apache-2.0
/** Tests of how a node's state is read. */
@NullMarked
package io.varve.node.inspection;

import org.jspecify.annotations.NullMarked;
