// SPDX-License-Identifier: Apache-2.0
/** The schema registry of a node: it authorizes requests, runs the core on the node's copy of the topic, and writes the changes. */
@NullMarked
package io.varve.schemas.registry;

import org.jspecify.annotations.NullMarked;
