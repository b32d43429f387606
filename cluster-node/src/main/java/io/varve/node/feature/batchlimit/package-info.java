// SPDX-License-Identifier: Apache-2.0
/** Publishes and checks the node's limit on the size of a batch. */
@NullMarked
package io.varve.node.feature.batchlimit;

import org.jspecify.annotations.NullMarked;
