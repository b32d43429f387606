// SPDX-License-Identifier: Apache-2.0
/** Tiered storage and backup: copies logs to an object store, and reads and restores them from there. */
@NullMarked
package io.varve.tiering;

import org.jspecify.annotations.NullMarked;
