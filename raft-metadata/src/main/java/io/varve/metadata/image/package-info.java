// SPDX-License-Identifier: Apache-2.0
/**
 * The cluster's metadata as immutable values, and their serialized form. This package uses no clocks, random numbers,
 * threads or files.
 */
@NullMarked
package io.varve.metadata.image;

import org.jspecify.annotations.NullMarked;
