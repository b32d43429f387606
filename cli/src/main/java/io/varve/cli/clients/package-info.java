// SPDX-License-Identifier: Apache-2.0
/** The commands that show who uses the cluster. */
@NullMarked
package io.varve.cli.clients;

import org.jspecify.annotations.NullMarked;
