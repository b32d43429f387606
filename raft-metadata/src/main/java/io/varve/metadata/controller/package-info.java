// SPDX-License-Identifier: Apache-2.0
/**
 * The decisions of the active controller, such as fencing nodes and electing leaders. This is a pure core: it takes
 * events and calls ports, uses no threads, clocks or random numbers, and receives the time as a field of each event.
 */
@NullMarked
package io.varve.metadata.controller;

import org.jspecify.annotations.NullMarked;
