// SPDX-License-Identifier: Apache-2.0
/** The programs of the campaign and the benchmark of state per key. */
@NullMarked
package io.varve.tools.keys;

import org.jspecify.annotations.NullMarked;
