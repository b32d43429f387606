/**
 * The messages that the replicas of a partition exchange, and the partition state that they receive from the metadata.
 * The leader, the follower and the peer link share these values, which contain no protocol logic.
 */
@NullMarked
package io.varve.replication.protocol;

import org.jspecify.annotations.NullMarked;
