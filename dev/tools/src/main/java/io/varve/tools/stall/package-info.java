// SPDX-License-Identifier: Apache-2.0
/** The load of dev/campaigns/stall-run, and the debugger with which it suspends a thread of a node. */
@NullMarked
package io.varve.tools.stall;

import org.jspecify.annotations.NullMarked;
