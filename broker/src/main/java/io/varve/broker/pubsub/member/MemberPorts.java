// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub.member;

import io.varve.proto.internal.v1.ForwardConsumeRequest;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.FetchOffsetsResponse;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.ReadResponse;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The calls that a {@link StreamMember} makes. Each one gets exactly one of its two callbacks, as a later {@link StreamMember#handle event}. */
public interface MemberPorts {
    void heartbeat(HeartbeatRequest request, Consumer<HeartbeatResponse> answered, Consumer<Error> failed);

    void fetchOffsets(FetchOffsetsRequest request, Consumer<FetchOffsetsResponse> answered, Consumer<Error> failed);

    void commit(CommitOffsetsRequest request, Consumer<CommitOffsetsResponse> answered, Consumer<Error> failed);

    void listOffsets(List<OffsetQuery> queries, Consumer<List<OffsetResult>> answered, Consumer<Error> failed);

    /** If the node has no room for the records, the answer has none, and its next offset is the requested one. */
    void read(ForwardConsumeRequest request, Consumer<ReadResponse> answered, Consumer<Error> failed);

    /**
     * Admits one {@link #read} without a wait, which must follow at once, and returns how many bytes it may ask for. It returns 0 while the transport,
     * the quota, the read budget or other streams allow none. An event follows when that changes.
     */
    int admitRead();

    void send(ConsumeResponse response);

    /** Reserves room for more partitions, or frees it if the number is negative. Returns the refusal, or null. */
    @Nullable
    Error reservePartitions(int more);

    /** Ends the stream, normally if the error is null. It is the last call. */
    void end(@Nullable Error error);
}
