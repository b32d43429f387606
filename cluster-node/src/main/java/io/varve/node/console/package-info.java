// SPDX-License-Identifier: Apache-2.0
/**
 * The web console on the HTTP port. It serves static files and translates JSON requests into calls of the public
 * API, with the browser's own principal. It has no state or permissions of its own.
 */
@NullMarked
package io.varve.node.console;

import org.jspecify.annotations.NullMarked;
