// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import com.google.protobuf.Message;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.PartitionName;
import io.varve.storage.LogId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A request about transactions or a conditional append, from a client or from another node. <i>Immutable.</i> */
public sealed interface TransactionRequest extends ClientRequest {
    /** Its answer is the producer's identity. */
    record Init(String id, int timeoutMillis, @Nullable ProducerIdAndEpoch given) implements TransactionRequest {}

    /** A V1 producer adds partitions. */
    record Add(String id, ProducerIdAndEpoch producer, List<LogId> partitions) implements TransactionRequest {}

    /** Its answer is the identity for the next transaction. */
    record End(String id, ProducerIdAndEpoch producer, boolean commit, boolean v2) implements TransactionRequest {}

    /** An operator aborts the id's open transaction. */
    record Abort(String id) implements TransactionRequest {}

    /** Appends a transactional batch. */
    record Write(String id, boolean v2, ClientRequest.Produce produce) implements TransactionRequest {}

    record AppendIf(long expectedEndOffset, ClientRequest.Produce produce) implements TransactionRequest {}

    /** Commits offsets in a transaction. Its answer is a {@link CommitOffsetsResponse}. */
    record Offsets(CommitOffsetsRequest offsets, LogId shard, boolean v2) implements TransactionRequest {}

    /** Fetches one offset with {@code require_stable}. Its answer is a {@link CommittedOffset}. */
    record StableOffset(String group, PartitionName partition) implements TransactionRequest {}

    record ReadCommitted(ClientRequest.Fetch fetch) implements TransactionRequest {}

    record LastStable(LogId partition) implements TransactionRequest {}

    /** A call of the peer service. Its answer is the response message. */
    record Peer(Message request) implements TransactionRequest {}
}
