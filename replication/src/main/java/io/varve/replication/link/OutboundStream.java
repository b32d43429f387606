// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import io.varve.replication.protocol.PeerStream;

/** The current connection attempt of one stream of a {@link PeerLink}, and its state. <i>Confined</i> to the link. */
final class OutboundStream {
    final PeerStream kind;
    StreamState state = StreamState.DOWN;
    long streamId;
    long aheadBytes; // written since the transport was last writable
    boolean isProbed; // whether a heartbeat is unanswered; only for bulk streams
    long heardNanos; // when the last frame arrived
    long probeNanos; // when the last heartbeat was written

    OutboundStream(PeerStream kind) {
        this.kind = kind;
    }

    void begin(long id) {
        streamId = id;
        state = StreamState.CONNECTING;
        aheadBytes = 0;
        isProbed = false;
    }

    boolean isCurrent(long id) {
        return streamId == id && state != StreamState.DOWN;
    }

    boolean isAt(long id, StreamState expected) {
        return streamId == id && state == expected;
    }
}
