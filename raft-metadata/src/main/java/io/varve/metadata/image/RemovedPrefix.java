// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

/**
 * A prefix that is to be purged, because its topic was deleted or stopped using it (O14). <i>Immutable.</i>
 *
 * @param name of the topic at the time of the removal
 */
public record RemovedPrefix(RemotePrefix prefix, String name) {

    /** How many can wait for their purge. Further removals are refused. */
    public static final int MAX = 10_000;
}
