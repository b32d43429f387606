// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.HeartbeatReply;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.runtime.ControllerLoop;
import io.varve.node.control.VoterAnswer;
import io.varve.node.control.VoterPort;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.Network;
import io.varve.simulation.engine.NodeProcess;
import io.varve.simulation.engine.StreamHandler;
import io.varve.simulation.engine.StreamKind;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The voters of a simulated cluster behind the network, and this node's own without a detour. */
final class SimVoters implements VoterPort {
    /** What a node says when it dials a voter. */
    static final String HELLO = "voter";

    private static final long ATTEMPT_NANOS = 3_000_000_000L;
    private static final long DEAD_NANOS = 4_000_000_000L;

    /**
     * A node's channel pings after 10 s of silence and ends 5 s later, however often its calls time out and are made anew.
     * Pings are not simulated: here it ends, too, when the voter is there and has answered nothing.
     */
    private static final long KEEPALIVE_NANOS = 15_000_000_000L;

    private static final long NOT_SILENT = Long.MIN_VALUE;

    private final NodeProcess process;
    private final Network network;
    private final Supplier<List<Integer>> voters;
    private final Supplier<@Nullable ControllerLoop> here;
    private final Map<Integer, Conversation> byVoter = new TreeMap<>();
    private IntConsumer onBroken = voter -> {};
    private Consumer<List<Integer>> onChanged = order -> {};
    private long numbers;

    /**
     * @param voters node ids in the order in which to ask them
     * @param here the controller of this node, while it votes
     */
    SimVoters(
            NodeProcess process,
            Network network,
            Supplier<List<Integer>> voters,
            Supplier<@Nullable ControllerLoop> here) {
        this.process = process;
        this.network = network;
        this.voters = voters;
        this.here = here;
    }

    @Override
    public List<Integer> voters() {
        return voters.get();
    }

    /** Others are to be asked from now on, or in another order. */
    void changed() {
        onChanged.accept(voters.get());
    }

    @Override
    public void onChanged(Consumer<List<Integer>> listener) {
        onChanged = listener;
    }

    @Override
    public boolean isActiveHere() {
        ControllerLoop own = here.get();
        return own != null && own.isActive();
    }

    @Override
    public void onBroken(IntConsumer listener) {
        onBroken = listener;
    }

    @Override
    public CompletableFuture<VoterAnswer<ApplyReply>> execute(int voter, MetadataCommand command) {
        ControllerLoop own = here.get();
        if (own != null && voter == process.node()) {
            return execute(own, command);
        }
        CompletableFuture<VoterAnswer<ApplyReply>> answer = new CompletableFuture<>();
        Conversation conversation = conversation(voter);
        long number = conversation.ask(command, answer);
        process.after(ATTEMPT_NANOS, "no answer", null, () -> {
            conversation.waiting.remove(number);
            answer.complete(new VoterAnswer.Unreachable<>(true, "no answer in time"));
        });
        return answer;
    }

    @Override
    public CompletableFuture<VoterAnswer<HeartbeatReply>> heartbeat(int voter, BrokerHeartbeat heartbeat) {
        ControllerLoop own = here.get();
        if (own != null && voter == process.node()) {
            return heartbeat(own, heartbeat);
        }
        CompletableFuture<VoterAnswer<HeartbeatReply>> answer = new CompletableFuture<>();
        conversation(voter).ask(heartbeat, answer);
        return answer;
    }

    private Conversation conversation(int voter) {
        Conversation before = byVoter.get(voter);
        if (before != null && before.isDead()) {
            before.stream.close();
            before.onClosed(StreamHandler.Closed.TIMED_OUT);
        }
        return byVoter.computeIfAbsent(voter, Conversation::new);
    }

    private record Waiting<T>(long sentNanos, CompletableFuture<VoterAnswer<T>> answer) {
        @SuppressWarnings("unchecked") // a request of this number gets its own answer
        void take(Object said) {
            answer.complete((VoterAnswer<T>) said);
        }

        void broke() {
            answer.complete(new VoterAnswer.Unreachable<>(true, "the stream broke"));
        }
    }

    private final class Conversation implements StreamHandler {
        private final int voter;
        private final NetStream stream;
        private final Map<Long, Waiting<?>> waiting = new LinkedHashMap<>(); // oldest first
        private long silentSinceNanos = NOT_SILENT;

        Conversation(int voter) {
            this.voter = voter;
            this.stream = network.dial(process.node(), voter, StreamKind.CONTROLLER, HELLO, this);
        }

        <T> long ask(Object body, CompletableFuture<VoterAnswer<T>> answer) {
            long number = ++numbers;
            waiting.put(number, new Waiting<>(process.clock().nowNanos(), answer));
            if (silentSinceNanos == NOT_SILENT) {
                silentSinceNanos = process.clock().nowNanos();
            }
            stream.send(new WireTransfer.Numbered(number, body));
            return number;
        }

        boolean isDead() {
            long now = process.clock().nowNanos();
            if (silentSinceNanos != NOT_SILENT && now - silentSinceNanos > KEEPALIVE_NANOS) {
                return true;
            }
            return !waiting.isEmpty()
                    && now - waiting.values().iterator().next().sentNanos() > DEAD_NANOS;
        }

        @Override
        public void onMessage(Object payload) {
            silentSinceNanos = NOT_SILENT;
            WireTransfer.Numbered numbered = (WireTransfer.Numbered) payload;
            Waiting<?> request = waiting.remove(numbered.number());
            if (request != null) {
                request.take(numbered.body());
            }
        }

        @Override
        public void onClosed(Closed why) {
            byVoter.remove(voter, this);
            List<Waiting<?>> unanswered = new ArrayList<>(waiting.values());
            waiting.clear();
            unanswered.forEach(Waiting::broke);
            onBroken.accept(voter);
        }
    }

    // ---- at the voter

    /** A node opened a stream for its heartbeats and commands; null if this one does not vote. */
    @Nullable
    StreamHandler accept(NetStream stream) {
        ControllerLoop controller = here.get();
        return controller == null ? null : new Asked(controller, stream);
    }

    private static final class Asked implements StreamHandler {
        private final ControllerLoop controller;
        private final NetStream stream;
        private @Nullable BrokerRef broker;

        Asked(ControllerLoop controller, NetStream stream) {
            this.controller = controller;
            this.stream = stream;
        }

        @Override
        public void onMessage(Object payload) {
            if (controller.isClosed()) {
                stream.close();
                return;
            }
            WireTransfer.Numbered request = (WireTransfer.Numbered) payload;
            CompletableFuture<? extends VoterAnswer<?>> answer;
            if (request.body() instanceof BrokerHeartbeat heartbeat) {
                broker = heartbeat.broker();
                answer = heartbeat(controller, heartbeat);
            } else {
                answer = execute(controller, (MetadataCommand) request.body());
            }
            var unused = answer.thenAccept(said -> stream.send(new WireTransfer.Numbered(request.number(), said)));
        }

        @Override
        public void onClosed(Closed why) {
            BrokerRef gone = broker;
            if (gone != null) {
                controller.heartbeatStreamClosed(gone);
            }
        }
    }

    private static CompletableFuture<VoterAnswer<ApplyReply>> execute(ControllerLoop here, MetadataCommand command) {
        return here.execute(command).handle((reply, failure) -> VoterAnswer.of(reply, failure, here.hint()));
    }

    private static CompletableFuture<VoterAnswer<HeartbeatReply>> heartbeat(
            ControllerLoop here, BrokerHeartbeat heartbeat) {
        return here.heartbeat(heartbeat).handle((reply, failure) -> VoterAnswer.of(reply, failure, here.hint()));
    }
}
