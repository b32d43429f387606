// SPDX-License-Identifier: Apache-2.0
/**
 * The source of a simulated link, and the checks of mirroring. The source is a model of a Kafka cluster that remembers everything it has ever
 * served, so the checks need nothing from the code that copies.
 */
@NullMarked
package io.varve.simulation.mirror;

import org.jspecify.annotations.NullMarked;
