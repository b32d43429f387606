// SPDX-License-Identifier: Apache-2.0
/** The {@code varve config} commands, which show and change topic configs and cluster configs, and show node settings. */
@NullMarked
package io.varve.cli.config;

import org.jspecify.annotations.NullMarked;
