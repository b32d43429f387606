// SPDX-License-Identifier: Apache-2.0
/** Connects the schema registry to the node. */
@NullMarked
package io.varve.node.feature.schemas;

import org.jspecify.annotations.NullMarked;
