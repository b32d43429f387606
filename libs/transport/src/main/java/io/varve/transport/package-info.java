// SPDX-License-Identifier: Apache-2.0
/**
 * The network layer: hand-written gRPC marshallers for bulk data, channel and server factories, length-prefixed
 * framing, TLS and connection limits. It depends on the protocol's generated classes, gRPC and Netty, and it treats
 * record batches as opaque bytes.
 *
 * <p><b>Buffer ownership.</b> Every reference to a {@code ByteBuf} has exactly one owner.
 *
 * <ul>
 *   <li>Receiving: {@code parse} allocates the payload and owns it until it returns. If it fails, it releases the
 *       payload. The listener's {@code onMessage} receives one reference with the message, and must pass it on or
 *       release it, even when it throws. gRPC never drops a parsed message before that call.
 *   <li>Sending: the sender keeps its reference and releases it after {@code sendMessage} has returned or thrown.
 *       gRPC's stream of the message holds its own reference from {@code stream()} until {@code close()}, which gRPC
 *       always calls exactly once. The connection retains a large Subscribe or Exchange payload until the socket has
 *       accepted it, so the sender must not change its bytes afterwards.
 *   <li>A sender may send only while {@code call.isReady()}, because {@code sendMessage} then serializes the message
 *       immediately, on the calling thread. Before a client's stream is ready, gRPC may queue the message and use it
 *       after the sender has released its reference.
 * </ul>
 */
@NullMarked
package io.varve.transport;

import org.jspecify.annotations.NullMarked;
