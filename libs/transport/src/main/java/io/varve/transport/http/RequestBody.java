// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Collects the body of one request. <i>Confined to the server's event loop.</i> */
final class RequestBody {
    /** The declared length, or else the handler's limit. */
    final int maxBytes;

    boolean isReserved;

    @Nullable
    Future<?> rateCheck;

    private final boolean isDeclared;
    private byte[] bytes = {};
    private int size;

    RequestBody(int maxBytes, boolean isDeclared) {
        this.maxBytes = maxBytes;
        this.isDeclared = isDeclared;
    }

    /** Returns false if the body is too large. */
    boolean add(ByteBuf part) {
        int more = part.readableBytes();
        if (more > maxBytes - size) {
            return false;
        }
        if (size + more > bytes.length) {
            int wanted = isDeclared && isReserved ? maxBytes : Math.max(size + more, 2 * size);
            bytes = Arrays.copyOf(bytes, Math.min(wanted, maxBytes));
        }
        part.readBytes(bytes, size, more);
        size += more;
        return true;
    }

    int size() {
        return size;
    }

    byte[] toArray() {
        return size == bytes.length ? bytes : Arrays.copyOf(bytes, size);
    }
}
