// SPDX-License-Identifier: Apache-2.0
/** The repair of damaged logs from any other copy. It runs on a loop and on peer calls, so the simulator runs it too. */
@NullMarked
package io.varve.node.repair;

import org.jspecify.annotations.NullMarked;
