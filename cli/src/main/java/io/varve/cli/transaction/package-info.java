// SPDX-License-Identifier: Apache-2.0
/** The commands that inspect and abort transactions. */
@NullMarked
package io.varve.cli.transaction;

import org.jspecify.annotations.NullMarked;
