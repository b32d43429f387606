// SPDX-License-Identifier: Apache-2.0
/** The clients of {@code dev/campaigns/tiering-run} and {@code dev/bench/tiering}. */
@NullMarked
package io.varve.tools.tiering;

import org.jspecify.annotations.NullMarked;
