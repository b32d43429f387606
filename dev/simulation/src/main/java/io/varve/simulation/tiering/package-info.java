// SPDX-License-Identifier: Apache-2.0
/**
 * The simulated object store with its faults, and the checks of tiered storage. The checks compare the bucket and the answers of readers with
 * everything that the cluster has ever committed, and never ask an uploader what it has done.
 */
@NullMarked
package io.varve.simulation.tiering;

import org.jspecify.annotations.NullMarked;
