// SPDX-License-Identifier: Apache-2.0
/** The time that a node uses, which a majority of the voters' clocks decides (K1 to K10). */
@NullMarked
package io.varve.node.clock;

import org.jspecify.annotations.NullMarked;
