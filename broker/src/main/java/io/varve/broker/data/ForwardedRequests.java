// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.proto.internal.v1.ForwardAppendRequest;
import io.varve.proto.internal.v1.ForwardAppendResponse;
import io.varve.proto.internal.v1.ForwardDeleteRecordsRequest;
import io.varve.proto.internal.v1.ForwardDeleteRecordsResponse;
import io.varve.proto.internal.v1.ForwardListOffsetsRequest;
import io.varve.proto.internal.v1.ForwardListOffsetsResponse;
import io.varve.proto.internal.v1.ForwardReadRequest;
import io.varve.proto.internal.v1.ForwardReadResponse;
import io.varve.proto.v1.AppendIfRequest;
import io.varve.proto.v1.AppendIfResponse;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.ListOffsetsRequest;
import io.varve.proto.v1.ReadRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Serves the requests that other nodes forward to this leader, and never forwards them again. The forwarding node has checked the client's
 * ACLs and quota. Futures complete on any thread. <i>Thread-safe</i>; no method blocks.
 */
public final class ForwardedRequests {
    /** The forwarding node may learn of a new topic before its leader does. Metadata reaches a healthy node within this time. */
    private static final long ARRIVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long POLL_MILLIS = 10;

    private final DataPlane plane;

    public ForwardedRequests(DataPlane plane) {
        this.plane = plane;
    }

    public CompletableFuture<ForwardAppendResponse> append(ForwardAppendRequest forwarded, Duration timeout) {
        AppendRequest request = forwarded.getRequest();
        Caller caller = caller(timeout);
        return arrival(request.getTopic(), request.getPartition())
                .thenComposeAsync(
                        here -> plane.appends().appendForwarded(caller, request),
                        plane.resources().calls())
                .thenApply(done ->
                        ForwardAppendResponse.newBuilder().setResponse(done).build());
    }

    public CompletableFuture<AppendIfResponse> appendIf(AppendIfRequest forwarded, Duration timeout) {
        AppendIfRequest request = forwarded.toBuilder().setAllowForward(false).build();
        Caller caller = caller(timeout);
        return arrival(request.getTopic(), request.getPartition())
                .thenComposeAsync(
                        here -> plane.appends().appendIf(caller, request, AppendOrigin.FORWARDED),
                        plane.resources().calls());
    }

    /** Opens the session for one {@link #read}. It ignores stalls, because the call's deadline ends them. */
    public ReadSession reads(Duration timeout) {
        return plane.reads(caller(timeout), (why, othersWait) -> {});
    }

    public CompletableFuture<ForwardReadResponse> read(ReadSession session, ForwardReadRequest forwarded) {
        ReadRequest request =
                forwarded.getRequest().toBuilder().setAllowForward(false).build();
        return arrival(request.getTopic(), request.getPartition())
                .thenCompose(here -> session.read(request))
                .thenApply(done ->
                        ForwardReadResponse.newBuilder().setResponse(done).build());
    }

    public CompletableFuture<ForwardListOffsetsResponse> listOffsets(ForwardListOffsetsRequest forwarded) {
        ListOffsetsRequest request =
                forwarded.getRequest().toBuilder().setForward(false).build();
        return Futures.all(request.getQueriesList().stream()
                        .map(query -> arrival(query.getTopic(), query.getPartition()))
                        .toList())
                .thenCompose(here -> plane.queries().listOffsets(Caller.cluster(), request))
                .thenApply(done -> ForwardListOffsetsResponse.newBuilder()
                        .setResponse(done)
                        .build());
    }

    public CompletableFuture<ForwardDeleteRecordsResponse> deleteRecords(ForwardDeleteRecordsRequest forwarded) {
        DeleteRecordsRequest request =
                forwarded.getRequest().toBuilder().setAllowForward(false).build();
        return Futures.all(request.getPartitionsList().stream()
                        .map(item -> arrival(item.getTopic(), item.getPartition()))
                        .toList())
                .thenCompose(here -> new RecordDeletions(plane).delete(request, Caller.DEFAULT_TIMEOUT))
                .thenApply(done -> ForwardDeleteRecordsResponse.newBuilder()
                        .setResponse(done)
                        .build());
    }

    private static Caller caller(Duration timeout) {
        return Caller.cluster().during("", "another node", timeout);
    }

    /** Completes when the partition is here, or without it after {@link #ARRIVAL_NANOS}. */
    private CompletableFuture<Void> arrival(String topic, int partition) {
        CompletableFuture<Void> arrived = new CompletableFuture<>();
        poll(topic, partition, System.nanoTime() + ARRIVAL_NANOS, arrived);
        return arrived;
    }

    private void poll(String topic, int partition, long untilNanos, CompletableFuture<Void> arrived) {
        if (plane.lookup.isHere(topic, partition) || System.nanoTime() - untilNanos >= 0) {
            arrived.complete(null);
        } else {
            plane.resources().schedule(() -> poll(topic, partition, untilNanos, arrived), POLL_MILLIS);
        }
    }
}
