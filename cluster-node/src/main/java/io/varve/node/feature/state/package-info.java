// SPDX-License-Identifier: Apache-2.0
/** The backup key, and the kinds of cluster state that belong to no other feature. */
@NullMarked
package io.varve.node.feature.state;

import org.jspecify.annotations.NullMarked;
