// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

/**
 * The result of verifying one part of a replica's log (H10). <i>Immutable.</i>
 *
 * @param nextOffset where to continue, unless the scrub has finished
 * @param hasHoles whether this part is damaged, or the log has any other hole
 */
public record ScrubProgress(long nextOffset, boolean finished, boolean hasHoles) {}
