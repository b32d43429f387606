// SPDX-License-Identifier: Apache-2.0
/**
 * The data path that all protocols share: appends, reads and offset queries, with their ACL checks, quotas, memory
 * budgets and metrics. {@link io.varve.broker.data.DataPlane} is the entry point.
 */
@NullMarked
package io.varve.broker.data;

import org.jspecify.annotations.NullMarked;
