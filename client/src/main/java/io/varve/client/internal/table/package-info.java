// SPDX-License-Identifier: Apache-2.0
/** Tables: a thread that reads a topic into a map, and conditional writes on the basis of that map. */
@NullMarked
package io.varve.client.internal.table;

import org.jspecify.annotations.NullMarked;
