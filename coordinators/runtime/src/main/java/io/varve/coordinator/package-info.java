// SPDX-License-Identifier: Apache-2.0
/** Runs a replicated state machine on each partition of an internal topic that this node leads. */
@NullMarked
package io.varve.coordinator;

import org.jspecify.annotations.NullMarked;
