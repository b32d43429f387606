// SPDX-License-Identifier: Apache-2.0
/**
 * The {@code varve cluster}, {@code quorum}, {@code broker} and {@code why} commands, which report the cluster's health
 * and manage its nodes and voters.
 */
@NullMarked
package io.varve.cli.cluster;

import org.jspecify.annotations.NullMarked;
