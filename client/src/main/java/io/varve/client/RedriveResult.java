// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * The numbers of dead letters that a redrive has examined, by outcome. <i>Immutable.</i>
 *
 * @param redriven the dead letters whose original records are available again
 * @param produced the dead letters that were copied to the fallback topic or to the topic of their original
 * @param gone the dead letters whose original records are gone, and that were not copied
 * @param skipped the records that are too old, or that are not dead letters of this queue
 */
public record RedriveResult(long redriven, long produced, long gone, long skipped) {}
