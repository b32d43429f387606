// SPDX-License-Identifier: Apache-2.0
/** The administration of queues: create, alter, list, describe, reset, delete and redrive. */
@NullMarked
package io.varve.broker.queue.admin;

import org.jspecify.annotations.NullMarked;
