// SPDX-License-Identifier: Apache-2.0
/** The pure core of one shard: its sessions, wills, retained messages and shared subscriptions. Every class is confined to the cores' loop. */
@NullMarked
package io.varve.mqttcoordinator.session;

import org.jspecify.annotations.NullMarked;
