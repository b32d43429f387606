// SPDX-License-Identifier: Apache-2.0
/** Admits MQTT clients: authentication, ACLs, quotas and memory budgets. */
@NullMarked
package io.varve.broker.mqtt.device;

import org.jspecify.annotations.NullMarked;
