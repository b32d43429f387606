// SPDX-License-Identifier: Apache-2.0
/** Read-only access to a node's files for {@code varve debug}, and the file of topic names that a node writes for it. */
@NullMarked
package io.varve.node.debug;

import org.jspecify.annotations.NullMarked;
