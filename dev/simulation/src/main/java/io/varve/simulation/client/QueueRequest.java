// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.varve.queue.core.Ack;
import io.varve.queue.core.QueuePartition;
import io.varve.simulation.check.QueueEvents;
import java.util.List;

/** A request about queues, from a worker or from a partition's leader. Its answer is a {@link ClientAnswer.Value}. <i>Immutable.</i> */
public sealed interface QueueRequest extends ClientRequest {
    /** The request number of the answers that carry streamed records. */
    long PUSHED = 0;

    /** Idempotent, and always answered, so it also tests the connection. */
    record Attach(QueuePartition partition) implements QueueRequest {}

    /** It has no answer. Each grant is pushed as a {@link Records}. */
    record Credit(int records) implements QueueRequest {}

    /** Its answer is a {@link Records}. */
    record Poll(int records, long waitMillis, boolean finishesBatch) implements QueueRequest {}

    /** Its answer says whether a retriable error has refused one of the acknowledgements. */
    record Acknowledge(QueuePartition partition, List<Ack> acks, boolean byHolder, boolean isUrgent)
            implements QueueRequest {}

    /** An open, a write or a read of pages, for the coordinator. Its answer is the response or an error. */
    record State(Message request) implements QueueRequest {
        @Override
        public String toString() {
            return "State[" + TextFormat.printer().emittingSingleLine(true).printToString(request) + "]";
        }
    }

    /** Acquired records. */
    record Records(List<QueueEvents.Handout> handouts) {}
}
