// SPDX-License-Identifier: Apache-2.0
/** The workloads, checks and plots of {@code dev/campaigns/soak}. */
@NullMarked
package io.varve.it.soak;

import org.jspecify.annotations.NullMarked;
