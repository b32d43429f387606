// SPDX-License-Identifier: Apache-2.0
/** {@code varve mqtt}: routes, sessions and retained messages. */
@NullMarked
package io.varve.cli.mqtt;

import org.jspecify.annotations.NullMarked;
