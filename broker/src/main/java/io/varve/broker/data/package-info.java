// SPDX-License-Identifier: Apache-2.0
/** Appends, reads and offset queries, with their ACLs, quotas, memory budgets and metrics. Every protocol uses the same ones. */
@NullMarked
package io.varve.broker.data;

import org.jspecify.annotations.NullMarked;
