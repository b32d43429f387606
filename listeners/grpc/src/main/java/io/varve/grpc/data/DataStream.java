// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.varve.broker.data.DataPlane;
import io.varve.grpc.call.Replies;
import io.varve.grpc.call.StreamMailbox;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.transport.GrpcConnections;
import java.util.Map;

/**
 * The life cycle of a produce, subscribe or work stream. Other threads leave items in its mailbox. <i>Confined to the stream's event loop.</i>
 *
 * @param <T> the items of the mailbox
 */
abstract class DataStream<Q, R, T> extends ServerCall.Listener<Q> {
    final ServerCall<Q, R> call;
    final StreamMailbox<T> mailbox;
    boolean isHalfClosed;
    boolean isEnded;
    private final Outcome outcomeOfEnd;
    private Runnable onEnd = () -> {};

    /** @param outcomeOfEnd what the client may assume about its requests if the node ends the stream */
    DataStream(ServerCall<Q, R> call, DataPlane plane, Outcome outcomeOfEnd) {
        this.call = call;
        this.mailbox = new StreamMailbox<>(plane.resources().timers(), this::drain);
        this.outcomeOfEnd = outcomeOfEnd;
    }

    /** Sends what the mailbox has, as far as the client reads, and asks for more requests. It also runs after the end. */
    abstract void drain();

    /** Releases what the stream holds, once, when it ends. */
    abstract void release();

    final void start(Runnable whenEnded) {
        onEnd = whenEnded;
        call.sendHeaders(new Metadata());
        drain();
    }

    @Override
    public void onReady() {
        drain();
    }

    @Override
    public final void onHalfClose() {
        isHalfClosed = true;
        drain();
    }

    @Override
    public final void onCancel() {
        onComplete();
    }

    @Override
    public void onComplete() {
        end();
    }

    /** Any thread. */
    void shutDown() {
        mailbox.later(() -> fail(
                ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                "the node is shutting down",
                "connect to another node, or retry shortly"));
    }

    /** Ends a stream whose client does not read, with its connection if others wait for its memory. Any thread. */
    public final void onStall(Error why, boolean othersWait) {
        if (othersWait) {
            GrpcConnections.close(call, why.getMessage());
        } else {
            mailbox.later(() -> fail(why.getReason(), why.getMessage(), why.getHint()));
        }
    }

    final void fail(ErrorReason reason, String message, String hint) {
        fail(ErrorReasons.error(reason, message, hint, outcomeOfEnd, Map.of()));
    }

    final void fail(Error error) {
        if (!isEnded) {
            Replies.close(call, error);
            end();
        }
    }

    /** Ends the stream normally if the client has sent its last request. */
    final void finishIfHalfClosed() {
        if (isHalfClosed && !isEnded) {
            call.close(Status.OK, new Metadata());
            end();
        }
    }

    private void end() {
        if (!isEnded) {
            isEnded = true;
            release();
            onEnd.run();
        }
    }
}
