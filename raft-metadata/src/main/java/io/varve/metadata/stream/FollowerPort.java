// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.stream;

/** The effects of a metadata follower. An implementation only enqueues, and never calls back into the follower. */
public interface FollowerPort {

    /**
     * Opens a stream to a voter. The stream must accept messages immediately. If it breaks or cannot be opened, the
     * implementation calls {@link FeedFollower#onClosed} later.
     *
     * @param stream identifies the stream in later calls; this follower never reuses the number
     */
    void connect(int voter, long stream);

    /** Sends a subscription request. It is silently dropped if the stream is closed. */
    void send(long stream, StreamMessage.Subscribe request);

    /**
     * Closes a stream that the follower no longer needs. Calling {@link FeedFollower#onClosed} afterwards is optional.
     */
    void close(long stream);

    /** Publishes new metadata to the node. */
    void publish(MetadataUpdate update);

    /**
     * Reports that this node's metadata does not match the cluster's log. The node must stop until an operator has
     * investigated.
     */
    void diverged(String detail);
}
