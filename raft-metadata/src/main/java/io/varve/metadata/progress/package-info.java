// SPDX-License-Identifier: Apache-2.0
/** Finds a node that runs but has stopped making progress, from the reports that nodes exchange (P64 to P69). It is pure. */
@NullMarked
package io.varve.metadata.progress;

import org.jspecify.annotations.NullMarked;
