// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;

/** Records whether a call's message reached a connection. If it did not, the server has certainly not received it. <i>Thread-safe.</i> */
final class SentMark extends ClientStreamTracer.Factory {

    private volatile boolean sent; // volatile: written by an event loop, read by the failure handler

    boolean sent() {
        return sent;
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
        return new ClientStreamTracer() {
            @Override
            public void outboundMessage(int sequence) {
                sent = true;
            }
        };
    }
}
