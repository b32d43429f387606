// SPDX-License-Identifier: Apache-2.0
/** The interfaces through which a replica reaches its log and its node. */
@NullMarked
package io.varve.replication.port;

import org.jspecify.annotations.NullMarked;
