// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.controller.DialResult;
import io.varve.metadata.controller.ReplicaAnswer;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.ReplicaReport;
import io.varve.metadata.runtime.NodeProbe;
import io.varve.node.config.HostPort;
import io.varve.node.peer.PeerChannels;
import io.varve.node.peer.PeerChannels.Use;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.DescribeReplicaRequest;
import io.varve.proto.internal.v1.DescribeReplicaResponse;
import io.varve.proto.internal.v1.RepairServiceGrpc;
import io.varve.proto.internal.v1.ReplicaContent;
import io.varve.proto.internal.v1.ReplicaServiceGrpc;
import io.varve.proto.internal.v1.ScrubReplicaRequest;
import io.varve.proto.internal.v1.ScrubReplicaResponse;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Probes the peer ports of other nodes. A dial is a plain TCP connection, which shows whether the process exists, not whether it is healthy. Dials
 * run on separate threads, because a name lookup may be slow. <i>Thread-safe.</i>
 */
public final class NodeDialler implements NodeProbe {

    private static final int CONNECT_MILLIS = 1000;
    private static final int RESET_WAIT_MILLIS = 50;
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration SCRUB_TIMEOUT = Duration.ofSeconds(30);

    private final int self;
    private final PeerChannels channels;
    private final ExecutorService threads;
    private final int timeoutMillis;

    /**
     * @param threads may block on a connection attempt and a name lookup
     * @param timeout of the name lookup, and of the connection attempt
     */
    public NodeDialler(int self, PeerChannels channels, ExecutorService threads, Duration timeout) {
        this.self = self;
        this.channels = channels;
        this.threads = threads;
        this.timeoutMillis = (int) Math.min(Integer.MAX_VALUE, timeout.toMillis());
    }

    @Override
    public CompletableFuture<DialResult> dial(BrokerRef broker) {
        if (broker.nodeId() == self) {
            return CompletableFuture.completedFuture(DialResult.ANSWERED);
        }
        Optional<HostPort> address = channels.address(broker.nodeId());
        if (address.isEmpty()) {
            return CompletableFuture.completedFuture(DialResult.SILENT);
        }
        try {
            CompletableFuture<DialResult> result = new CompletableFuture<>();
            threads.execute(() -> dial(address.get(), result));
            return result;
        } catch (RejectedExecutionException e) {
            return CompletableFuture.completedFuture(DialResult.SILENT); // this node is shutting down
        }
    }

    /**
     * Reports silence no earlier than the timeout, because the lookup of a dead container's name may fail at once or hang for seconds.
     * Once the name is resolved only the socket decides: the kernel completes a connection even while this process gets no CPU.
     */
    private void dial(HostPort address, CompletableFuture<DialResult> result) {
        var timeout = new CompletableFuture<DialResult>()
                .completeOnTimeout(DialResult.SILENT, timeoutMillis, TimeUnit.MILLISECONDS);
        AtomicBoolean connecting = new AtomicBoolean();
        var unused = timeout.thenAccept(silent -> {
            if (!connecting.get()) {
                result.complete(silent);
            }
        });
        InetSocketAddress resolved = address.resolve();
        connecting.set(true);
        DialResult found = connect(resolved, timeoutMillis);
        if (found == DialResult.SILENT) {
            unused = timeout.thenAccept(result::complete);
        } else {
            result.complete(found);
        }
    }

    /** Checks whether a process listens at this address. It blocks for a name lookup and up to about a second. */
    public static DialResult connect(HostPort address) {
        return connect(address.resolve(), CONNECT_MILLIS);
    }

    private static DialResult connect(InetSocketAddress resolved, int timeoutMillis) {
        if (resolved.isUnresolved()) {
            return DialResult.SILENT;
        }
        try (Socket socket = new Socket()) {
            socket.connect(resolved, timeoutMillis);
            return wasReset(socket) ? DialResult.RESET : DialResult.ANSWERED;
        } catch (ConnectException e) { // The kernel's timeout also throws this, but ours is much shorter.
            return DialResult.REFUSED;
        } catch (IOException e) {
            return DialResult.SILENT;
        }
    }

    /** Returns whether the connection was closed at once, as by a proxy that has accepted it for a dead process. */
    private static boolean wasReset(Socket socket) {
        try {
            socket.setSoTimeout(RESET_WAIT_MILLIS);
            return socket.getInputStream().read() < 0;
        } catch (SocketTimeoutException e) {
            return false;
        } catch (SocketException e) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public CompletableFuture<ReplicaAnswer> report(BrokerRef broker, ReplicaId replica) {
        DescribeReplicaRequest request = DescribeReplicaRequest.newBuilder()
                .setBrokerEpoch(broker.brokerEpoch())
                .setTopicId(Uuids.toBytes(replica.topicId()))
                .setPartition(replica.partition())
                .build();
        return channels.call(
                        broker.nodeId(),
                        Use.CALLS,
                        ReplicaServiceGrpc.getDescribeReplicaMethod(),
                        request,
                        REPORT_TIMEOUT)
                .handle((response, failure) -> failure == null ? answer(response) : new ReplicaAnswer.Unreachable());
    }

    @Override
    public CompletableFuture<Optional<ScrubReplicaResponse>> scrub(int node, ScrubReplicaRequest request) {
        return channels.call(node, Use.CALLS, RepairServiceGrpc.getScrubReplicaMethod(), request, SCRUB_TIMEOUT)
                .handle((response, _) -> Optional.ofNullable(response));
    }

    private static ReplicaAnswer answer(DescribeReplicaResponse response) {
        return switch (response.getOutcomeCase()) {
            case CONTENT -> {
                ReplicaContent content = response.getContent();
                yield new ReplicaAnswer.Report(new ReplicaReport(
                        content.getLastEpoch(), content.getLogEndOffset(), content.getHighWatermarkCheckpoint()));
            }
            case UNUSABLE -> new ReplicaAnswer.Unusable(response.getUnusable());
            case OUTCOME_NOT_SET -> new ReplicaAnswer.Unreachable();
        };
    }
}
