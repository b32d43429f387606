// SPDX-License-Identifier: Apache-2.0
/** Decides what a node fetches from a link's source, and what it appends, trims or pauses. It has no threads, clock or I/O. */
@NullMarked
package io.varve.mirror.fetch.core;

import org.jspecify.annotations.NullMarked;
