// SPDX-License-Identifier: Apache-2.0
/**
 * The one task of a link: it follows the source's topics, copies committed offsets, and promotes (X15 to X23). It has no thread, clock or I/O of its
 * own, so the simulator runs it. Its futures are confined to the link's loop.
 */
@NullMarked
package io.varve.mirror.link;

import org.jspecify.annotations.NullMarked;
