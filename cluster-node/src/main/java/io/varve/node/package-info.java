// SPDX-License-Identifier: Apache-2.0
/**
 * The entry points of the node process and of the {@code varve node} and {@code varve debug} commands. This package may
 * depend on every other package of the module; no other package may depend on it.
 */
@NullMarked
package io.varve.node;

import org.jspecify.annotations.NullMarked;
