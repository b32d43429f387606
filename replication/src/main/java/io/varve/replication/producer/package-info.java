// SPDX-License-Identifier: Apache-2.0
/**
 * The state of a partition's idempotent producers, which is derived from its log. It decides whether a batch is the
 * next in sequence, a duplicate or out of order (P38 to P41).
 */
@NullMarked
package io.varve.replication.producer;

import org.jspecify.annotations.NullMarked;
