// SPDX-License-Identifier: Apache-2.0
/** The keys and the formats of the objects in a store. Everything here is pure. */
@NullMarked
package io.varve.tiering.format;

import org.jspecify.annotations.NullMarked;
