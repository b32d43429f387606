// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * What a send does when the producer's buffer memory is exhausted. If {@link ProducerBuilder#onBufferFull} is not set,
 * a send blocks for up to {@link ProducerBuilder#maxBlock}, except inside a callback, where it fails immediately.
 */
public enum BufferFull {
    /**
     * The send fails immediately with {@link io.varve.client.errors.BufferExhaustedException}. The record is not sent.
     */
    FAIL,
    /**
     * The send blocks until memory is available, even inside a callback. It fails as with {@link #FAIL} after
     * {@link ProducerBuilder#maxBlock} or, if that is not set, after the delivery timeout.
     */
    BLOCK
}
