// SPDX-License-Identifier: Apache-2.0
/** Operations on consumer groups: authorization, routing to the coordinator, lag and offset resets. */
@NullMarked
package io.varve.broker.group;

import org.jspecify.annotations.NullMarked;
