// SPDX-License-Identifier: Apache-2.0
/**
 * The {@code varve} command, a thin client of the public API. This package contains the command tree and what all
 * commands share: the console, connection options, help, error reporting, exit codes, tables and units. Each subpackage
 * implements one group of commands. The module depends only on the client and the generated API, never on a module of
 * the node.
 */
@NullMarked
package io.varve.cli;

import org.jspecify.annotations.NullMarked;
