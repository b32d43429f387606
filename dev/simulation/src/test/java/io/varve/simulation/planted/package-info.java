// SPDX-License-Identifier: Apache-2.0
/** Mistakes that are made on purpose, and who notices: behind {@code dev/planted-bugs}. */
@NullMarked
package io.varve.simulation.planted;

import org.jspecify.annotations.NullMarked;
