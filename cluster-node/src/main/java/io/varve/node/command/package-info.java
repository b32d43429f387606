// SPDX-License-Identifier: Apache-2.0
/** The subcommands of {@code varve node} and {@code varve debug}. */
@NullMarked
package io.varve.node.command;

import org.jspecify.annotations.NullMarked;
