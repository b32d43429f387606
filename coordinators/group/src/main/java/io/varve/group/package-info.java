// SPDX-License-Identifier: Apache-2.0
/**
 * Groups of consumers and their positions: the door for whoever serves members, the loop that it runs on, and the ports to the log and to the topics of
 * the cluster.
 */
@NullMarked
package io.varve.group;

import org.jspecify.annotations.NullMarked;
