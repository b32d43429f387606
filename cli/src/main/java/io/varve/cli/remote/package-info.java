// SPDX-License-Identifier: Apache-2.0
/** {@code varve remote}: the backups in the remote store. */
@NullMarked
package io.varve.cli.remote;

import org.jspecify.annotations.NullMarked;
