// SPDX-License-Identifier: Apache-2.0
/** Keeps a node's copy of the registry current, and appends changes to its topic. */
@NullMarked
package io.varve.schemas.log;

import org.jspecify.annotations.NullMarked;
