// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.position;

import com.google.protobuf.ByteString;
import io.varve.client.ReadPosition;
import io.varve.client.TopicPartition;
import io.varve.proto.Uuids;

/**
 * A place in the log of one partition. The topic id detects a recreated topic, and the epoch an unclean election (P32). <i>Immutable.</i>
 *
 * @param topicId empty until the topic of a manually assigned partition has been looked up
 * @param offset the next offset to read
 * @param leaderEpoch the epoch of the record before the offset; 0 if there is none, or if the application gave only the offset
 */
public record Position(ByteString topicId, long offset, int leaderEpoch) {
    /** Returns the position as applications see it. The topic id must be known. */
    public ReadPosition in(TopicPartition partition) {
        return new ReadPosition(
                partition.topic(), Uuids.toText(Uuids.fromBytes(topicId)), partition.partition(), offset, leaderEpoch);
    }

    /** Returns another position in the same topic. */
    public Position at(long otherOffset, int otherEpoch) {
        return new Position(topicId, otherOffset, otherEpoch);
    }
}
