// SPDX-License-Identifier: Apache-2.0
/** The peer services through which other nodes read the state of this one. */
@NullMarked
package io.varve.node.inspection;

import org.jspecify.annotations.NullMarked;
