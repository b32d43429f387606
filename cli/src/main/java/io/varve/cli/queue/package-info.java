// SPDX-License-Identifier: Apache-2.0
/** The {@code varve queue} commands, which create, inspect, reset and delete queues, and list and redrive their dead letters. */
@NullMarked
package io.varve.cli.queue;

import org.jspecify.annotations.NullMarked;
