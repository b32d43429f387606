// SPDX-License-Identifier: Apache-2.0
/** The metadata quorum, implemented with Apache Ratis. No other package depends on Ratis. */
@NullMarked
package io.varve.metadata.ratis;

import org.jspecify.annotations.NullMarked;
