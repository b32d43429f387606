// SPDX-License-Identifier: Apache-2.0
/** {@code varve mirror}: the commands for links, which copy topics and committed offsets from another cluster. */
@NullMarked
package io.varve.cli.mirror;

import org.jspecify.annotations.NullMarked;
