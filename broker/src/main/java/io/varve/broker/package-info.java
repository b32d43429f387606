// SPDX-License-Identifier: Apache-2.0
/** What a node does for its clients, whatever protocol they speak. */
@NullMarked
package io.varve.broker;

import org.jspecify.annotations.NullMarked;
