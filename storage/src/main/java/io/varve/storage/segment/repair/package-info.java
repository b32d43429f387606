// SPDX-License-Identifier: Apache-2.0
/** Damage in one log: scrubbing and checking it, bounding its holes, patching them, and reading the copies that were set aside. It is internal to the storage module. */
@NullMarked
package io.varve.storage.segment.repair;

import org.jspecify.annotations.NullMarked;
