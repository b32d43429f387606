// SPDX-License-Identifier: Apache-2.0
/** The {@code varve schema} commands, and the conversion of JSON for {@code varve produce --schema}. */
@NullMarked
package io.varve.cli.schema;

import org.jspecify.annotations.NullMarked;
