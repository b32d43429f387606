// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.time.Duration;

/**
 * What strangers can make a {@link FrameServer} hold. *Immutable.*
 *
 * @param frameBytesMax the longest frame; a longer one closes its connection before anything is kept of it
 * @param partialBytesMax of all connections together: incomplete frames, and what was received behind a frame that waits
 * @param frameTimeout within which a frame that has begun must be complete
 */
public record FrameLimits(int frameBytesMax, long partialBytesMax, Duration frameTimeout) {
    public FrameLimits {
        Limits.atLeast("frameBytesMax", frameBytesMax, 1);
        Limits.positive("frameTimeout", frameTimeout);
    }
}
