// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.stream;

/** The streams on which a metadata feed sends. An implementation only enqueues, and never calls back into the feed. */
public interface FeedPort {

    /**
     * Sends a message on a stream that a follower opened. The message is silently dropped if the stream is closed.
     *
     * @return whether the stream accepts more messages; if not, the feed waits for {@link MetadataFeed#onReady}
     */
    boolean send(long stream, StreamMessage.ToFollower message);

    /** Closes a stream because the same node has opened a newer one. */
    void close(long stream);
}
