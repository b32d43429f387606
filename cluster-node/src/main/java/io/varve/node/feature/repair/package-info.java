// SPDX-License-Identifier: Apache-2.0
/** The wiring of the repair of damaged logs. */
@NullMarked
package io.varve.node.feature.repair;

import org.jspecify.annotations.NullMarked;
