// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

/** Describes records that were deleted before a consumer read them, in the same words for the node and the client. */
public final class DeletedRecords {
    private DeletedRecords() {}

    /** The count is that of the offsets, some of which may have been transaction markers or compacted. */
    public static String message(String reader, String topic, int partition, long position, long logStartOffset) {
        long count = logStartOffset - position;
        return "%d %s of %s:%d %s deleted before %s read %s: it is at offset %d, and the log starts at %d"
                .formatted(
                        count,
                        count == 1 ? "record" : "records",
                        topic,
                        partition,
                        count == 1 ? "was" : "were",
                        reader,
                        count == 1 ? "it" : "them",
                        position,
                        logStartOffset);
    }

    /** A shift by 0 moves every offset that is behind the log start, and no other. */
    public static String remedy(String group, String topic) {
        return "to continue at the log start, stop the group's consumers and run `varve group reset-offsets %s -t %s --to +0 --execute`"
                .formatted(AclWords.shell(group), topic);
    }
}
