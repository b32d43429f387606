// SPDX-License-Identifier: Apache-2.0
/**
 * The interfaces between the node and its client listeners, independent of their protocol: a listener's life cycle, its
 * policy, and the observer of its calls.
 */
@NullMarked
package io.varve.broker.listener;

import org.jspecify.annotations.NullMarked;
