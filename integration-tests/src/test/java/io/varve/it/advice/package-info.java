// SPDX-License-Identifier: Apache-2.0
/** Provokes the problems that {@code varve cluster health} reports, and follows its advice until they end. */
@NullMarked
package io.varve.it.advice;

import org.jspecify.annotations.NullMarked;
