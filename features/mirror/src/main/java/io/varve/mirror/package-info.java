// SPDX-License-Identifier: Apache-2.0
/** Links, which copy topics and committed offsets from another cluster and keep the offsets of the records. */
@NullMarked
package io.varve.mirror;

import org.jspecify.annotations.NullMarked;
