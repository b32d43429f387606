// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.loop.Loop;
import io.varve.node.push.PeerTransport;
import io.varve.replication.link.PeerFrame;
import io.varve.replication.protocol.LinkId;
import io.varve.replication.protocol.PeerStream;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.Network;
import io.varve.simulation.engine.StreamHandler;
import io.varve.simulation.engine.StreamKind;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The streams between nodes, on the simulated network. */
final class SimPeers implements PeerTransport {
    private final int node;
    private final Network network;
    private final Loop.Factory loops;
    private List<Inbox> inboxes = List.of();
    private int accepted;

    SimPeers(int node, Network network, Loop.Factory loops) {
        this.node = node;
        this.network = network;
        this.loops = loops;
    }

    @Override
    public Loop open(String name, Runnable endOfTurn, Consumer<Throwable> onFailure) {
        return loops.open(name, endOfTurn, onFailure);
    }

    @Override
    public void serve(Function<Loop.Factory, Inbox> create) {
        inboxes = List.of(create.apply(loops), create.apply(loops));
    }

    private static StreamKind kind(PeerStream stream) {
        return switch (stream) {
            case DATA -> StreamKind.DATA;
            case CATCH_UP -> StreamKind.CATCH_UP;
            case CONTROL -> StreamKind.CONTROL;
        };
    }

    @Override
    public Dialled dial(Loop loop, LinkId to, PeerStream kind, long streamId, Events events) {
        Outbound stream = new Outbound(loop, kind, streamId, events);
        stream.net = network.dial(node, to.node(), kind(kind), kind, stream);
        return stream;
    }

    private final class Outbound implements Dialled, StreamHandler {
        private final Loop loop;
        private final PeerStream kind;
        private final long id;
        private final Events events;
        private @Nullable NetStream net;
        private boolean open;

        Outbound(Loop loop, PeerStream kind, long id, Events events) {
            this.loop = loop;
            this.kind = kind;
            this.id = id;
            this.events = events;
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
            return open && net != null && !net.isClosed() && net.ready();
        }

        @Override
        public void write(PeerFrame frame) {
            if (net == null) {
                frame.release();
            } else {
                net.send(frame);
            }
        }

        @Override
        public void end() {
            NetStream gone = net;
            net = null;
            if (gone != null) {
                gone.close();
            }
        }

        private void event(Runnable event) {
            loop.post(() -> {
                if (net != null) {
                    event.run();
                }
            });
        }

        @Override
        public void onOpen() {
            open = true;
            event(() -> events.onReady(this));
        }

        @Override
        public void onReady() {
            event(() -> events.onReady(this));
        }

        @Override
        public void onMessage(Object payload) {
            event(() -> events.onFrame(this, (PeerFrame) payload));
        }

        @Override
        public void onClosed(Closed why) {
            event(() -> events.onEnded(this, why.name()));
        }
    }

    /** Somebody dialled. */
    StreamHandler accept(NetStream stream) {
        Inbox to = inboxes.get(accepted++ % inboxes.size());
        long id = to.opened(new Inbound() {
            @Override
            public void taken() {}

            @Override
            public void write(PeerFrame frame) {
                stream.send(frame);
            }

            @Override
            public void end(String why) {
                stream.close();
            }
        });
        return new StreamHandler() {
            @Override
            public void onMessage(Object payload) {
                to.arrived(id, (PeerFrame) payload);
            }

            @Override
            public void onClosed(Closed why) {
                to.gone(id);
            }
        };
    }
}
