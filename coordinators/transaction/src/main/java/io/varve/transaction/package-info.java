// SPDX-License-Identifier: Apache-2.0
/** The transaction coordinator: it runs the state machine on the coordinator runtime, and delivers the markers of its decisions. */
@NullMarked
package io.varve.transaction;

import org.jspecify.annotations.NullMarked;
