// SPDX-License-Identifier: Apache-2.0
/** Calls to other nodes. */
@NullMarked
package io.varve.broker.peer;

import org.jspecify.annotations.NullMarked;
