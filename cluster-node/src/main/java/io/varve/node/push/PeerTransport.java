// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.varve.loop.Loop;
import io.varve.replication.link.PeerFrame;
import io.varve.replication.protocol.LinkId;
import io.varve.replication.protocol.PeerStream;
import java.util.function.Function;

/** Carries the replication streams between nodes, over gRPC or a simulated network. <i>Thread-safe.</i> */
public interface PeerTransport extends Loop.Factory {

    /**
     * Opens one stream to another node, on its own connection. It does not retry: a failure is reported to {@code events}.
     *
     * @param loop a loop that {@link #open} returned; all events of the stream run on it
     */
    Dialled dial(Loop loop, LinkId link, PeerStream kind, long streamId, Events events);

    /** Creates an inbox for each thread that carries streams, on a loop of that thread, and passes it those streams from now on. */
    void serve(Function<Loop.Factory, Inbox> inboxes);

    /** A stream that this node opened. <i>Confined to its loop.</i> */
    interface Dialled {

        PeerStream kind();

        long id();

        /** Returns whether the stream accepts more frames without buffering them. */
        boolean isReady();

        /** Sends the frame. The stream takes ownership of it and releases it, even if sending fails. */
        void write(PeerFrame frame);

        /** Closes the stream; later events must be ignored. Idempotent. */
        void end();
    }

    /** Receives the events of a {@link Dialled} stream on its loop, never from within a call to the stream. */
    interface Events {

        /** The stream accepts frames. The first call means that it is connected. */
        void onReady(Dialled stream);

        void onFrame(Dialled stream, PeerFrame frame);

        void onEnded(Dialled stream, String why);
    }

    /** A stream that another node opened. <i>Confined to the inbox's loop.</i> */
    interface Inbound {

        /** Signals that the last frame was processed, so that the transport may deliver another. */
        void taken();

        void write(PeerFrame frame);

        void end(String why);
    }

    /** Receives streams that other nodes open, and their frames. <i>Thread-safe.</i> */
    interface Inbox {

        /** Returns the id that identifies the stream in later calls. */
        long opened(Inbound stream);

        /** Reports further bytes of a frame that takes long to arrive. */
        void arriving(long id);

        void arrived(long id, PeerFrame frame);

        void gone(long id);
    }
}
