// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.varve.metadata.ApplyReply;
import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.HeartbeatReply;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.machine.CommandCodec;
import io.varve.metadata.runtime.ControllerLoop;
import io.varve.node.peer.PeerChannels;
import io.varve.node.peer.PeerChannels.Use;
import io.varve.node.peer.UnaryCall;
import io.varve.proto.internal.v1.ControllerServiceGrpc;
import io.varve.proto.internal.v1.ExecuteRequest;
import io.varve.transport.CallFailure;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Calls other voters through their peer ports, and this node's own controller directly. <i>Thread-safe.</i> */
public final class Voters implements VoterPort, AutoCloseable {

    private final int self;
    private final Supplier<List<Integer>> voters;
    private final PeerChannels channels;
    private final Supplier<@Nullable ControllerLoop> localController;
    private final long attemptNanos;
    private final Duration silence;
    private final Map<Integer, HeartbeatStream> heartbeatStreams = new ConcurrentHashMap<>();
    private volatile IntConsumer onBroken = voter -> {}; // volatile: set at the start, read by event loops
    private volatile Consumer<List<Integer>> onChanged =
            order -> {}; // volatile: set at the start, read by every thread

    /**
     * @param voters node ids in the order in which to ask them
     * @param localController the controller of this node, if it is a voter
     * @param attempt how long one voter may take for one command
     */
    public Voters(
            int self,
            List<Integer> voters,
            PeerChannels channels,
            @Nullable ControllerLoop localController,
            Duration attempt) {
        this(self, () -> voters, channels, () -> localController, attempt, attempt);
    }

    /**
     * Supports voters and a local controller that change. The caller must call {@link #changed} when the voters do.
     *
     * @param silence how long a voter may leave heartbeats unanswered before they move to a new connection
     */
    public Voters(
            int self,
            Supplier<List<Integer>> voters,
            PeerChannels channels,
            Supplier<@Nullable ControllerLoop> localController,
            Duration attempt,
            Duration silence) {
        this.self = self;
        this.voters = voters;
        this.channels = channels;
        this.localController = localController;
        this.attemptNanos = attempt.toNanos();
        this.silence = silence;
    }

    @Override
    public List<Integer> voters() {
        return voters.get();
    }

    /** Notifies the listener that the voters or their order have changed. */
    public void changed() {
        onChanged.accept(voters.get());
    }

    @Override
    public void onChanged(Consumer<List<Integer>> listener) {
        onChanged = listener;
    }

    @Override
    public boolean isActiveHere() {
        ControllerLoop own = localController.get();
        return own != null && own.isActive();
    }

    @Override
    public void onBroken(IntConsumer listener) {
        onBroken = listener;
    }

    @Override
    public CompletableFuture<VoterAnswer<ApplyReply>> execute(int voter, MetadataCommand command) {
        ControllerLoop own = localController.get();
        if (voter == self && own != null) {
            return own.execute(command).handle((reply, failure) -> VoterAnswer.of(reply, failure, own.hint()));
        }
        Optional<ManagedChannel> channel = channels.channel(voter, Use.CALLS);
        if (channel.isEmpty()) {
            return unreachable(voter);
        }
        SentMark mark = new SentMark();
        CallOptions options = CallOptions.DEFAULT
                .withDeadlineAfter(attemptNanos, TimeUnit.NANOSECONDS)
                .withStreamTracerFactory(mark);
        ExecuteRequest request = ExecuteRequest.newBuilder()
                .setCommand(ByteString.copyFrom(CommandCodec.encode(command)))
                .build();
        return UnaryCall.send(channel.get(), ControllerServiceGrpc.getExecuteMethod(), options, request)
                .handle((response, failure) ->
                        failure == null ? ControlMessages.answer(response) : failed(failure, mark));
    }

    /** Converts the response or the failure of a unary call to a {@link VoterAnswer}. */
    private static <T> VoterAnswer<T> failed(Throwable why, SentMark mark) {
        // A voter that has no such service yet is still starting.
        boolean sent = mark.sent() && Status.fromThrowable(why).getCode() != Status.Code.UNIMPLEMENTED;
        return new VoterAnswer.Unreachable<>(sent, CallFailure.text(why));
    }

    @Override
    public CompletableFuture<VoterAnswer<HeartbeatReply>> heartbeat(int voter, BrokerHeartbeat heartbeat) {
        ControllerLoop own = localController.get();
        if (voter == self && own != null) {
            return own.heartbeat(heartbeat).handle((reply, failure) -> VoterAnswer.of(reply, failure, own.hint()));
        }
        Optional<ManagedChannel> channel = channels.channel(voter, Use.CALLS);
        if (channel.isEmpty()) {
            return unreachable(voter);
        }
        return heartbeatStreams
                .computeIfAbsent(voter, id -> new HeartbeatStream(silence, answered -> broke(id, answered)))
                .send(channel.get(), heartbeat);
    }

    private void broke(int voter, boolean answered) {
        ControllerLoop own = localController.get();
        if (answered && own != null) {
            own.voterDisconnected(voter);
        }
        onBroken.accept(voter);
    }

    private static <T> CompletableFuture<VoterAnswer<T>> unreachable(int voter) {
        return CompletableFuture.completedFuture(
                new VoterAnswer.Unreachable<>(false, "the address of node " + voter + " is unknown"));
    }

    /** Closes the heartbeat streams. */
    @Override
    public void close() {
        heartbeatStreams.values().forEach(HeartbeatStream::close);
    }
}
