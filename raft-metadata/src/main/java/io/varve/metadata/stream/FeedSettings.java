// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.stream;

import java.time.Duration;

/**
 * @param historyDeltas how many deltas are kept for followers that are behind
 * @param historyRecords how many records these may have together; the newest delta is kept regardless of its size
 * @param messageRecords how many records a message has at most, unless one delta has more
 * @param keepalive the idle time after which a follower is sent this voter's position
 */
public record FeedSettings(int historyDeltas, int historyRecords, int messageRecords, Duration keepalive) {

    public static final FeedSettings DEFAULT = new FeedSettings(10_000, 50_000, 500, Duration.ofMillis(500));

    public FeedSettings {
        if (historyDeltas < 1 || messageRecords < 1) {
            throw new IllegalArgumentException("a feed must have room for at least one delta and one record");
        }
    }
}
