// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import io.netty.buffer.ByteBuf;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A response body that is produced in parts. The server asks for the next part when the socket has taken the previous one. */
public interface HttpStream {
    /**
     * Returns the next part, which the server releases, or null at the end. It runs on the event loop, and the future may complete on any thread.
     * A failure closes the connection, so that the client sees an incomplete response.
     */
    CompletableFuture<@Nullable ByteBuf> next();
}
