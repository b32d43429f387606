// SPDX-License-Identifier: Apache-2.0
/**
 * {@code varve demo}: starts a temporary cluster, kills a leader and a consumer under load, and compares what was read
 * and what each replica stored with a ledger of the acknowledged records.
 */
@NullMarked
package io.varve.cli.demo;

import org.jspecify.annotations.NullMarked;
