// SPDX-License-Identifier: Apache-2.0
/**
 * The {@code varve group} commands, which show the members and the lag of consumer groups, reset their committed
 * offsets, and delete them.
 */
@NullMarked
package io.varve.cli.group;

import org.jspecify.annotations.NullMarked;
