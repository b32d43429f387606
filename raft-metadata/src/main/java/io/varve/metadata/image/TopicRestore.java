// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

/**
 * The restore that created a topic (O18, O19). <i>Immutable.</i> It stays when it is done, so that repeating the restore changes nothing.
 *
 * @param source the prefix that is copied
 */
public record TopicRestore(RemotePrefix source, Phase phase) {

    /** The ordinal is the number on disk. Until {@link #DONE}, the topic is a mirror without a link (X4). */
    public enum Phase {
        /** The topic is empty and untiered, and objects are being copied to its first prefix. */
        COPYING,
        /** The leaders of a compacted topic append the copied batches. Any other topic is tiered, as after an unclean election. */
        LOADING,
        /** The topic has become writable and tiered. */
        DONE
    }
}
