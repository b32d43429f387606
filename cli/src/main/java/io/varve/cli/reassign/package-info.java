// SPDX-License-Identifier: Apache-2.0
/** The {@code varve reassign} commands, which plan, start, monitor and cancel partition reassignments. */
@NullMarked
package io.varve.cli.reassign;

import org.jspecify.annotations.NullMarked;
