// SPDX-License-Identifier: Apache-2.0
/** Replacing sealed segments with a new file, for compaction, repair and erasure; and erasure itself. It is internal to the storage module. */
@NullMarked
package io.varve.storage.segment.rewrite;

import org.jspecify.annotations.NullMarked;
