// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import io.varve.metadata.image.Slowness.Cause;

/**
 * How long a part of a node has had work without making progress (P64). <i>Immutable.</i>
 *
 * @param part its name for operators, such as "storage directory" or "thread group-loop"
 */
public record Wait(Cause cause, String part, long nanos) {}
