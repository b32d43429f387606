// SPDX-License-Identifier: Apache-2.0
/**
 * A partition's log as a sequence of segment files: writing, reading and retention. Each further job has a subpackage. The
 * {@code directory} package uses it through {@code SegmentedLog} and {@code LogHome}. It is internal to the storage
 * module.
 */
@NullMarked
package io.varve.storage.segment;

import org.jspecify.annotations.NullMarked;
