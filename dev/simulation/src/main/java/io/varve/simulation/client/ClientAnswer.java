// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.client.ErrorDetails;
import io.varve.client.internal.producer.TopicView;
import io.varve.metadata.image.CommandResult;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.storage.AbortedRange;
import java.nio.ByteBuffer;
import java.util.List;

/** What a node says to a simulated client. <i>Immutable.</i> */
public sealed interface ClientAnswer {
    /** About how much it weighs on the network. */
    default int sizeBytes() {
        return 64;
    }

    /** To {@link ClientRequest.Produce} with acks; there is no answer without, unless it was refused. */
    record Stored(long baseOffset, long logAppendTimeMs) implements ClientAnswer {}

    /** To anything: it did not work; {@link NodeErrors} makes the details. */
    record Refused(ErrorDetails error) implements ClientAnswer {}

    /**
     * To {@link ClientRequest.Fetch}.
     *
     * @param batches whole ones, the first may begin below the offset that was asked for; a copy of its own
     * @param leaderEpoch of the leader that answers
     */
    record Records(ByteBuffer batches, long visibleEndOffset, long logStartOffset, int leaderEpoch)
            implements ClientAnswer {
        @Override
        public int sizeBytes() {
            return 64 + batches.remaining();
        }
    }

    /** To {@link TransactionRequest.ReadCommitted}: the batches as stored, with the aborted ranges among them (T16). */
    record CommittedRecords(ByteBuffer batches, List<AbortedRange> aborted, long lastStableOffset, int leaderEpoch)
            implements ClientAnswer {
        @Override
        public int sizeBytes() {
            return 64 + batches.remaining();
        }
    }

    /** To a {@link TransactionRequest} for a coordinator or a peer. The value is immutable. */
    record Value(Object value) implements ClientAnswer {}

    /** To {@link ClientRequest.Fetch}: what was read before ends here at {@code endOffset} (P32). */
    record Diverged(long endOffset, int leaderEpoch) implements ClientAnswer {}

    /** To {@link ClientRequest.Fetch}: the log begins later. */
    record TooEarly(long logStartOffset, int leaderEpoch) implements ClientAnswer {}

    /** To {@link ClientRequest.Fetch}: continue at the nearest node (P56). */
    record Redirected() implements ClientAnswer {}

    /** To {@link ClientRequest.Latest}. */
    record LatestOffset(long offset, int leaderEpoch) implements ClientAnswer {}

    /** To {@link ClientRequest.Metadata}; a topic that is not there is a view with an error. */
    record Metadata(TopicView view) implements ClientAnswer {}

    /** To {@link ClientRequest.ProducerId}. */
    record ProducerId(long id) implements ClientAnswer {}

    /** To {@link ClientRequest.Heartbeat}; also without one, when there is something new. */
    record Heartbeat(HeartbeatResponse member) implements ClientAnswer {}

    /** To {@link ClientRequest.Commit}. */
    record Committed(CommitOffsetsResponse positions) implements ClientAnswer {}

    /** To {@link ClientRequest.Positions}. */
    record Positions(List<CommittedOffset> positions) implements ClientAnswer {}

    /** To {@link ClientRequest.Administer}: committed, with this result, which may be a refusal. */
    record Administered(CommandResult result) implements ClientAnswer {}
}
