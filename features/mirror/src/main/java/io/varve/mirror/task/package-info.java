// SPDX-License-Identifier: Apache-2.0
/** Runs the task of a link on a node, and implements the operations behind {@code varve mirror}. */
@NullMarked
package io.varve.mirror.task;

import org.jspecify.annotations.NullMarked;
