// SPDX-License-Identifier: Apache-2.0
/**
 * Start-up and shutdown of a node, as an ordered list of steps. This is the only package that depends on all components of
 * the node and wires them together.
 */
@NullMarked
package io.varve.node.bootstrap;

import org.jspecify.annotations.NullMarked;
