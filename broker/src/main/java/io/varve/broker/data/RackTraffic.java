// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/** Counts the bytes that a node sends to consumers, by the path that they take. <i>Thread-safe.</i> */
public final class RackTraffic {
    /** The role of the replica that is read, and the consumer's rack compared with the node's. */
    public enum Path {
        LEADER_SAME_RACK("leader", "same"),
        LEADER_OTHER_RACK("leader", "other"),
        LEADER_UNKNOWN_RACK("leader", "unknown"),
        FOLLOWER("follower", "same");

        public final String replica;
        public final String rack;

        Path(String replica, String rack) {
            this.replica = replica;
            this.rack = rack;
        }
    }

    private final List<LongAdder> bytes =
            Stream.of(Path.values()).map(path -> new LongAdder()).toList();

    void add(Path path, int sentBytes) {
        bytes.get(path.ordinal()).add(sentBytes);
    }

    public long bytes(Path path) {
        return bytes.get(path.ordinal()).sum();
    }
}
