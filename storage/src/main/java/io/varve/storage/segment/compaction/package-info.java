// SPDX-License-Identifier: Apache-2.0
/** Compaction of one log: when a pass is due, which records it removes, and its stored progress. It is internal to the storage module. */
@NullMarked
package io.varve.storage.segment.compaction;

import org.jspecify.annotations.NullMarked;
