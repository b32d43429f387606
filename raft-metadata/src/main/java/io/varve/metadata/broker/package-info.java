// SPDX-License-Identifier: Apache-2.0
/**
 * A node's reaction to the metadata: the life cycle of its registration, and the roles of its replicas. These are pure
 * cores, which take events and return actions.
 */
@NullMarked
package io.varve.metadata.broker;

import org.jspecify.annotations.NullMarked;
