// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.varve.loop.Loop;
import io.varve.proto.internal.v1.ExchangeResponse;
import io.varve.replication.link.PeerFrame;
import io.varve.replication.protocol.PeerStream;
import io.varve.transport.BulkMethods;
import io.varve.transport.CallFailure;
import io.varve.transport.ExchangeFrame;
import org.jspecify.annotations.Nullable;

/**
 * An outbound stream to another node. It has its own connection, which closes with it, because the address may lead to another machine at the next
 * attempt. <i>Confined to the loop of its link</i>, which also runs its connection.
 */
final class DialledStream extends ClientCall.Listener<ExchangeResponse> implements PeerTransport.Dialled {

    private final PeerStream kind;
    private final long id;
    private final @Nullable ManagedChannel channel;
    private final String address;
    private final Loop loop;
    private final PeerTransport.Events events;
    private @Nullable ClientCall<ExchangeFrame, ExchangeResponse> call;
    private boolean closed;

    /** @param channel null if the address is not known */
    DialledStream(
            PeerStream kind,
            long id,
            @Nullable ManagedChannel channel,
            String address,
            Loop loop,
            PeerTransport.Events events) {
        this.kind = kind;
        this.id = id;
        this.channel = channel;
        this.address = address;
        this.loop = loop;
        this.events = events;
    }

    void open(MethodDescriptor<ExchangeFrame, ExchangeResponse> method, int framesAhead) {
        if (channel == null) {
            loop.post(() -> ended("its address is not known"));
            return;
        }
        ClientCall<ExchangeFrame, ExchangeResponse> created = channel.newCall(method, BulkMethods.callOptions());
        call = created;
        created.start(this, new Metadata());
        created.request(framesAhead);
    }

    @Override
    public PeerStream kind() {
        return kind;
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public boolean isReady() {
        return call != null && !closed && call.isReady();
    }

    @Override
    public void write(PeerFrame frame) {
        try {
            if (call != null && !closed) {
                call.sendMessage(RequestFrames.encode(frame));
            }
        } catch (RuntimeException e) {
            loop.post(() -> events.onEnded(this, "sending failed: " + e.getMessage()));
        } finally {
            frame.release();
        }
    }

    @Override
    public void end() {
        if (!closed) {
            closed = true;
            if (call != null) {
                call.cancel("the link ended the stream", null);
            }
            if (channel != null) {
                channel.shutdownNow();
            }
        }
    }

    @Override
    public void onReady() {
        loop.post(() -> {
            if (!closed) {
                events.onReady(this);
            }
        });
    }

    @Override
    public void onMessage(ExchangeResponse message) {
        loop.post(() -> take(message));
    }

    private void take(ExchangeResponse message) {
        if (closed || call == null) {
            return;
        }
        try {
            events.onFrame(this, ResponseFrames.decode(message));
            if (!closed) {
                call.request(1);
            }
        } catch (FrameDamage e) {
            events.onEnded(this, "it sent a corrupt frame: " + e.getMessage());
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        String why = status.getCause() == null
                ? status.getCode() + (status.getDescription() == null ? "" : ": " + status.getDescription())
                : CallFailure.text(status.asRuntimeException()) + " (" + address + ")";
        loop.post(() -> ended(why));
    }

    private void ended(String why) {
        if (!closed) {
            events.onEnded(this, why);
        }
    }
}
