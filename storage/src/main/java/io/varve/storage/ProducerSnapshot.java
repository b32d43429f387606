// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.nio.ByteBuffer;

/**
 * The state of all producers of a log as of {@code endOffset} (exclusive), as opaque bytes. The caller replays the batches from
 * {@code endOffset} on to bring it up to date.
 *
 * @param state a read-only buffer
 */
public record ProducerSnapshot(long endOffset, ByteBuffer state) {}
