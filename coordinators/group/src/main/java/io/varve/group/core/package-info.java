// SPDX-License-Identifier: Apache-2.0
/**
 * One partition of the internal topic as a pure core: what was decided becomes records, and is answered when they are committed. No threads, no clock, no
 * chance, no I/O; and nothing of what the records mean.
 */
@NullMarked
package io.varve.group.core;

import org.jspecify.annotations.NullMarked;
