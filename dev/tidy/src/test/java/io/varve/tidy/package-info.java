// SPDX-License-Identifier: Apache-2.0
/**
 * Tests of the sources themselves: how large things grow, what they are called, what documents refer to.
 */
@NullMarked
package io.varve.tidy;

import org.jspecify.annotations.NullMarked;
