// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;

/** What coordinators and members of groups tell the checks, at the moment when it happens. Calls never change the world. */
public interface GroupEvents {
    // ---- coordinators

    /** One gives this batch to its log. */
    void wrote(long batchId, ByteBuffer batch);

    /**
     * One answers what became of positions; to be called before the answer leaves.
     *
     * @param epoch that the partition of the group is led in
     */
    void stored(int epoch, CommitOffsetsRequest asked, CommitOffsetsResponse answer);

    /** One answers where a group is. */
    void told(int epoch, String group, List<CommittedOffset> positions);

    /** Something threw that never should. */
    void threw(int node, String doing, Throwable cause);

    // ---- members

    /** A program is a member from now on, or is about to be: it wants these topics. */
    void joins(String group, String member, List<String> topics);

    /** It is a member no more, as far as it knows. */
    void leaves(String group, String member);

    /** It was told to read this partition, and begins. */
    void takes(String group, String member, LogId partition);

    /** It goes on where it was told that the group is. */
    void begins(String group, LogId partition, CommittedOffset position);

    /** It reads it no more, and has not said so yet. */
    void givesUp(String group, String member, LogId partition);

    /** It was told what a member must never hear. */
    void refused(String group, String member, String why);
}
