// SPDX-License-Identifier: Apache-2.0
/**
 * Delivers the metadata to nodes that are not voters. A voter serves a feed of deltas, and each other node follows one
 * such feed. Only committed and applied deltas are sent, so a follower never rolls back. Both sides are pure cores,
 * which take events and call ports.
 */
@NullMarked
package io.varve.metadata.stream;

import org.jspecify.annotations.NullMarked;
