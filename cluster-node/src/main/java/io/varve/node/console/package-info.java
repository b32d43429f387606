// SPDX-License-Identifier: Apache-2.0
/** The page at the HTTP port. It has no facts and no rights of its own: it calls methods of the public API that read, as JSON. */
@NullMarked
package io.varve.node.console;

import org.jspecify.annotations.NullMarked;
