// SPDX-License-Identifier: Apache-2.0
/** The {@code varve config} commands, which show topic configs and node settings, and change topic configs. */
@NullMarked
package io.varve.cli.config;

import org.jspecify.annotations.NullMarked;
