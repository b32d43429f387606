// SPDX-License-Identifier: Apache-2.0
/** Connects the transaction coordinator to partitions, groups and other nodes. These classes check no ACLs, and also run in the simulator. */
@NullMarked
package io.varve.broker.transaction;

import org.jspecify.annotations.NullMarked;
