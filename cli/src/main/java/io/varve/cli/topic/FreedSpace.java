// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import io.varve.cli.Units;
import io.varve.proto.v1.DeleteRecordsResult;
import io.varve.record.Sizes;
import java.util.List;

/** Describes the disk space that a trim frees, as the leaders report it. <i>Stateless.</i> */
final class FreedSpace {
    private FreedSpace() {}

    static String cell(DeleteRecordsResult result) {
        return result.hasFreedBytes() ? Units.humanBytes(result.getFreedBytes()) : "unknown";
    }

    /** Returns a sentence about all of these partitions. */
    static String sentence(List<DeleteRecordsResult> results) {
        long bytes =
                results.stream().mapToLong(DeleteRecordsResult::getFreedBytes).sum();
        boolean isComplete = results.stream().allMatch(DeleteRecordsResult::hasFreedBytes);
        if (bytes > 0) {
            return "The trim frees " + (isComplete ? "" : "at least ") + Sizes.of(bytes)
                    + " on the leaders' disks, and about as much for each further replica.";
        }
        return isComplete
                ? "The trim frees no disk space yet, because it deletes only a part of a segment; a replica frees that part after segment.ms, or sooner if its disk is full."
                : "The disk space that the trim frees is unknown, because a leader is unavailable.";
    }
}
