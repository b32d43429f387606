// SPDX-License-Identifier: Apache-2.0
/**
 * Operations on consumer groups. This package authorizes each request, routes it to the group's coordinator, computes
 * lag, and resets committed offsets.
 */
@NullMarked
package io.varve.broker.group;

import org.jspecify.annotations.NullMarked;
