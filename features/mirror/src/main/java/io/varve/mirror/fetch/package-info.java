// SPDX-License-Identifier: Apache-2.0
/** Runs the copy of records on a link's loop, between the source and this node's partitions. */
@NullMarked
package io.varve.mirror.fetch;

import org.jspecify.annotations.NullMarked;
