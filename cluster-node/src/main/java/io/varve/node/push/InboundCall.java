// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.varve.proto.internal.v1.ExchangeResponse;
import io.varve.replication.link.PeerFrame;
import io.varve.transport.CertifiedNode;
import io.varve.transport.ExchangeFrame;
import io.varve.transport.GrpcConnections;
import io.varve.transport.SlowMessages;

/**
 * A stream that another node has opened. Its frames are decoded and checked as they arrive, and then posted to the inbox.
 * <i>Confined</i> to the connection's thread, which also runs the inbox's loop.
 */
final class InboundCall extends ServerCall.Listener<ExchangeFrame> implements PeerTransport.Inbound {

    private final ServerCall<ExchangeFrame, ExchangeResponse> call;
    private final PeerTransport.Inbox inbox;
    private final int windowBytes;
    private final long id;
    private boolean closed;

    InboundCall(ServerCall<ExchangeFrame, ExchangeResponse> call, PeerTransport.Inbox inbox, PushSettings settings) {
        this.call = call;
        this.inbox = inbox;
        call.sendHeaders(new Metadata());
        this.windowBytes = settings.inboundWindowBytes();
        call.request(settings.framesAhead());
        this.id = inbox.opened(this); // from here on the inbox may end it at any moment
        SlowMessages.watch(() -> inbox.arriving(id));
    }

    // ---- the call's events

    @Override
    public void onMessage(ExchangeFrame message) {
        PeerFrame frame;
        try {
            frame = RequestFrames.decode(message);
        } catch (FrameDamage e) {
            // P11, P12: a corrupt frame cannot be attributed to a partition, so the link and all its sessions are
            // reset.
            throw Status.DATA_LOSS.withDescription(e.getMessage()).asRuntimeException();
        }
        if (frame instanceof PeerFrame.Hello hello) {
            CertifiedNode.require(hello.nodeId());
            GrpcConnections.widen(call, windowBytes);
        }
        inbox.arrived(id, frame);
    }

    @Override
    public void onHalfClose() {
        inbox.gone(id);
    }

    @Override
    public void onCancel() {
        inbox.gone(id);
    }

    // ---- for the inbox

    @Override
    public void taken() {
        if (!closed) {
            call.request(1);
        }
    }

    @Override
    public void write(PeerFrame frame) {
        if (!closed && !call.isCancelled()) {
            call.sendMessage(ResponseFrames.encode(frame));
        }
    }

    @Override
    public void end(String why) {
        if (!closed) {
            closed = true;
            call.close(Status.ABORTED.withDescription(why), new Metadata());
            // A peer whose packets are lost cannot close it, and its new connections would fill the peer port.
            GrpcConnections.closeSoon(call, why);
        }
    }
}
