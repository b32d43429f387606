// SPDX-License-Identifier: Apache-2.0
/**
 * The public interfaces and facades of the cluster's metadata.
 *
 * <p>The subpackages are {@code image} (immutable values), {@code command} (changes), {@code machine} (the state
 * machine that applies commands to images), {@code topic} (names and configs), {@code access} (users and ACLs),
 * {@code balance} (reassignment plans), {@code controller}, {@code broker} and {@code stream} (pure cores),
 * {@code runtime} (their threads) and {@code ratis} (the Raft quorum).
 */
@NullMarked
package io.varve.metadata;

import org.jspecify.annotations.NullMarked;
