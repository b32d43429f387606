// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

/** The timeouts and limits of a link. <i>Immutable.</i> */
public record LinkSettings(Times times, Limits limits) {
    public static final LinkSettings DEFAULT = new LinkSettings(Times.DEFAULT, Limits.DEFAULT);

    /**
     * The intervals and timeouts of a link.
     *
     * @param heartbeatIntervalNanos the interval between heartbeats
     * @param heartbeatTimeoutNanos the time after which an unanswered heartbeat means that the link is broken
     * @param bulkTimeoutNanos the same for a bulk stream that has no other response, because its heartbeats queue behind data
     * @param handshakeTimeoutNanos the time within which all three streams must connect and complete their handshake
     * @param backoffMinNanos the backoff before the second attempt, which doubles with each failure
     * @param jitterNanos added to every backoff, so that nodes do not reconnect in step; the creator of the link chooses it at random
     */
    public record Times(
            long heartbeatIntervalNanos,
            long heartbeatTimeoutNanos,
            long bulkTimeoutNanos,
            long handshakeTimeoutNanos,
            long backoffMinNanos,
            long backoffMaxNanos,
            long jitterNanos) {
        private static final long MILLI = 1_000_000;
        public static final Times DEFAULT =
                new Times(500 * MILLI, 2_000 * MILLI, 6_000 * MILLI, 2_000 * MILLI, 50 * MILLI, 1_000 * MILLI, 0);

        /** Returns these times with each timeout multiplied by the factor. */
        public Times scaled(double factor) {
            return new Times(
                    heartbeatIntervalNanos,
                    (long) (factor * heartbeatTimeoutNanos),
                    (long) (factor * bulkTimeoutNanos),
                    (long) (factor * handshakeTimeoutNanos),
                    backoffMinNanos,
                    backoffMaxNanos,
                    jitterNanos);
        }

        public Times withJitterNanos(long nanos) {
            return new Times(
                    heartbeatIntervalNanos,
                    heartbeatTimeoutNanos,
                    bulkTimeoutNanos,
                    handshakeTimeoutNanos,
                    backoffMinNanos,
                    backoffMaxNanos,
                    nanos);
        }
    }

    /**
     * The size limits of a link.
     *
     * @param partitionInFlightBytes the unacknowledged bytes of one partition on one stream of a short link; a single larger message is sent alone
     * @param streamInFlightBytes the same for all partitions together
     * @param frameBytes the size of a frame, unless it has a single larger message; also how much may be written ahead of the transport
     * @param quantumBytes the bytes that a partition may send in one turn of the round robin
     * @param queueMaxBytes the size of the queue, beyond which messages are rejected as BUSY; an empty queue accepts a single larger
     *     message
     * @param queueMaxMessages the size of the queue in messages
     */
    public record Limits(
            long partitionInFlightBytes,
            long streamInFlightBytes,
            int frameBytes,
            int quantumBytes,
            long queueMaxBytes,
            int queueMaxMessages) {
        public static final Limits DEFAULT = new Limits(4 << 20, 32 << 20, 1 << 20, 64 << 10, 256 << 20, 1 << 16);

        public Limits {
            if (quantumBytes < 1 || frameBytes < 1) {
                throw new IllegalArgumentException(
                        "a link's quantum (" + quantumBytes + ") and frame size (" + frameBytes + ") must be positive");
            }
        }

        /** Returns how far a partition's limit may grow on a long link. A stalled partition must leave a quarter of the stream to the others. */
        int windowFactorMax() {
            return (int) Math.max(1, Math.min(Integer.MAX_VALUE, streamInFlightBytes / 4 * 3 / partitionInFlightBytes));
        }

        public Limits withStreamInFlightBytes(long bytes) {
            return new Limits(partitionInFlightBytes, bytes, frameBytes, quantumBytes, queueMaxBytes, queueMaxMessages);
        }
    }
}
