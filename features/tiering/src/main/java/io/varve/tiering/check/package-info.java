// SPDX-License-Identifier: Apache-2.0
/** The check that a store is the one of this cluster, and honours conditional writes (O1). */
@NullMarked
package io.varve.tiering.check;

import org.jspecify.annotations.NullMarked;
