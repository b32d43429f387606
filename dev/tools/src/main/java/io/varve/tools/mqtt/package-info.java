// SPDX-License-Identifier: Apache-2.0
/** A small MQTT client for many connections, and the load generator and the audit that use it. */
@NullMarked
package io.varve.tools.mqtt;

import org.jspecify.annotations.NullMarked;
