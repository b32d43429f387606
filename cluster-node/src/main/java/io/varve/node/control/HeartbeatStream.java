// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.HeartbeatReply;
import io.varve.proto.internal.v1.ControllerServiceGrpc;
import io.varve.proto.internal.v1.HeartbeatRequest;
import io.varve.proto.internal.v1.HeartbeatResponse;
import io.varve.transport.ReconnectingChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The stream of heartbeats to one voter, opened when there is something to send. When the voter stops answering, the connection
 * may be dropping its packets, so the next heartbeat opens a new stream on a new connection. The old stream stays open until the
 * new one is answered: a voter that was only slow then sees no break. <i>Thread-safe.</i>
 */
final class HeartbeatStream {
    /** A stream's first answer may have to wait for a name lookup and a TLS handshake. */
    private static final long FIRST_ANSWER_NANOS = TimeUnit.SECONDS.toNanos(4);

    private final long silenceNanos;
    private final Listener listener;
    private @Nullable Call active; // guarded by this
    private @Nullable Call replaced; // guarded by this
    private long numbers; // guarded by this

    /** Is called, on an event loop, when the current stream fails or the voter ends it. */
    @FunctionalInterface
    interface Listener {
        /** @param answered whether the voter had answered on the stream; if not, there may never have been a connection */
        void broke(boolean answered);
    }

    /** @param silence how long a stream that has worked may leave heartbeats unanswered */
    HeartbeatStream(Duration silence, Listener listener) {
        this.silenceNanos = silence.toNanos();
        this.listener = listener;
    }

    /** @param channel for a new stream if one is needed */
    CompletableFuture<VoterAnswer<HeartbeatReply>> send(ManagedChannel channel, BrokerHeartbeat heartbeat) {
        Call obsolete = null;
        CompletableFuture<VoterAnswer<HeartbeatReply>> answer = new CompletableFuture<>();
        synchronized (this) {
            Call now = active;
            if (now != null && now.isSilent()) {
                obsolete = replaced;
                replaced = now;
                now = null;
                ReconnectingChannel.reconnect(channel);
            }
            if (now == null) {
                now = new Call();
                active = now;
                var unused = ControllerServiceGrpc.newStub(channel).heartbeat(now);
            }
            now.send(++numbers, heartbeat, answer);
        }
        cancel(obsolete);
        return answer;
    }

    /** Ends the stream; the voter notices at once. */
    void close() {
        Call now;
        synchronized (this) {
            now = active;
            active = null;
        }
        cancel(takeReplaced(null));
        cancel(now);
    }

    /** Returns the replaced stream and forgets it, unless it is the given one. */
    private synchronized @Nullable Call takeReplaced(@Nullable Call unless) {
        Call taken = replaced == unless ? null : replaced;
        replaced = taken == null ? replaced : null;
        return taken;
    }

    private static void cancel(@Nullable Call stream) {
        if (stream != null) {
            stream.cancel();
        }
    }

    private synchronized boolean forget(Call gone) {
        boolean current = active == gone;
        active = current ? null : active;
        return current;
    }

    private record Waiting(long sentNanos, CompletableFuture<VoterAnswer<HeartbeatReply>> answer) {}

    /** One stream. <i>Thread-safe.</i> */
    private final class Call implements ClientResponseObserver<HeartbeatRequest, HeartbeatResponse> {

        private final Map<Long, Waiting> waiting = new LinkedHashMap<>(); // oldest first; guarded by this
        private @Nullable ClientCallStreamObserver<HeartbeatRequest> requests; // set before anything is sent
        private boolean closed; // guarded by this
        private boolean everAnswered; // guarded by this
        private long answeredNanos; // guarded by this

        @Override
        public void beforeStart(ClientCallStreamObserver<HeartbeatRequest> stream) {
            requests = stream;
        }

        synchronized boolean isSilent() {
            if (waiting.isEmpty()) {
                return false;
            }
            long now = System.nanoTime();
            long waited = now - waiting.values().iterator().next().sentNanos();
            return everAnswered
                    ? Math.min(waited, now - answeredNanos) >= silenceNanos
                    : waited >= Math.max(silenceNanos, FIRST_ANSWER_NANOS);
        }

        void send(long number, BrokerHeartbeat heartbeat, CompletableFuture<VoterAnswer<HeartbeatReply>> answer) {
            synchronized (this) {
                ClientCallStreamObserver<HeartbeatRequest> call = requests;
                if (!closed && call != null) {
                    waiting.put(number, new Waiting(System.nanoTime(), answer));
                    call.onNext(ControlMessages.request(number, heartbeat));
                    return;
                }
            }
            answer.complete(new VoterAnswer.Unreachable<>(false, "the heartbeat stream is closed"));
        }

        @Override
        public void onNext(HeartbeatResponse response) {
            Waiting answered;
            synchronized (this) {
                answered = waiting.remove(response.getNumber());
                everAnswered = true;
                answeredNanos = System.nanoTime();
            }
            HeartbeatStream.cancel(takeReplaced(this));
            if (answered != null) {
                answered.answer().complete(ControlMessages.answer(response));
            }
        }

        @Override
        public void onError(Throwable why) {
            ended(String.valueOf(Status.fromThrowable(why)));
        }

        @Override
        public void onCompleted() {
            ended("the voter ended the stream");
        }

        void cancel() {
            ended("closed");
            ClientCallStreamObserver<HeartbeatRequest> call = requests;
            if (call != null) {
                call.cancel("closed", null);
            }
        }

        private void ended(String why) {
            List<Waiting> unanswered;
            boolean answered;
            synchronized (this) {
                if (closed) {
                    return;
                }
                closed = true;
                answered = everAnswered;
                unanswered = new ArrayList<>(waiting.values());
                waiting.clear();
            }
            boolean current = forget(this);
            unanswered.forEach(one -> one.answer().complete(new VoterAnswer.Unreachable<>(true, why)));
            if (current) {
                listener.broke(answered);
            }
        }
    }
}
