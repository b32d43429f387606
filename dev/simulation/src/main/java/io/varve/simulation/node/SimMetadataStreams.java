// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.stream.StreamMessage;
import io.varve.node.control.FeedLoop;
import io.varve.node.control.MetadataStream;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.Network;
import io.varve.simulation.engine.StreamHandler;
import io.varve.simulation.engine.StreamKind;
import java.util.function.Consumer;

/** Metadata streams on the simulated network. */
record SimMetadataStreams(int node, Network network) implements MetadataStream.Dialler {
    @Override
    public MetadataStream.Outbound dial(int voter, Consumer<StreamMessage.ToFollower> onMessage, Runnable onEnd) {
        NetStream stream = network.dial(node, voter, StreamKind.METADATA, "metadata", new StreamHandler() {
            @Override
            public void onMessage(Object payload) {
                onMessage.accept((StreamMessage.ToFollower) payload);
            }

            @Override
            public void onClosed(Closed why) {
                onEnd.run();
            }
        });
        return new MetadataStream.Outbound() {
            @Override
            public void send(StreamMessage.Subscribe request) {
                stream.send(request);
            }

            @Override
            public void cancel() {
                stream.close();
            }
        };
    }

    /** The voter's end. */
    static StreamHandler accept(NetStream stream, FeedLoop feed) {
        long number = feed.opened(new FeedLoop.Inbound() {
            @Override
            public boolean send(StreamMessage.ToFollower message) {
                stream.send(message);
                return stream.ready();
            }

            @Override
            public void end() {
                stream.close();
            }
        });
        return new StreamHandler() {
            @Override
            public void onMessage(Object payload) {
                feed.subscribe(number, (StreamMessage.Subscribe) payload);
            }

            @Override
            public void onReady() {
                feed.ready(number);
            }

            @Override
            public void onClosed(Closed why) {
                feed.closed(number);
            }
        };
    }
}
