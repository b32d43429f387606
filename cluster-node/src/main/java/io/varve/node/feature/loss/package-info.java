// SPDX-License-Identifier: Apache-2.0
/** Examines and fills the offsets that an operator abandons (H13). */
@NullMarked
package io.varve.node.feature.loss;

import org.jspecify.annotations.NullMarked;
