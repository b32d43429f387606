// SPDX-License-Identifier: Apache-2.0
/** Connects the transaction coordinator to the node. */
@NullMarked
package io.varve.node.feature.transactions;

import org.jspecify.annotations.NullMarked;
