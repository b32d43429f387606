// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.Future;

/** The socket, the event loop and the clocks of one connection. Only {@link #execute} is thread-safe. */
public interface Wire {
    InetSocketAddress remoteAddress();

    List<X509Certificate> certificates();

    ByteBufAllocator allocator();

    /** Takes over the buffer and sends it. Returns whether the socket took all of it; otherwise {@link ConnectionCore#written} follows. */
    boolean write(ByteBuf bytes);

    /** Pauses or resumes reading. Some bytes may still arrive during a pause. */
    void setReading(boolean reading);

    /** Returns the input that a lower layer holds, such as part of a WebSocket frame. */
    int bufferedBytes();

    /** Sends the end of the stream after all earlier writes. */
    void endOutput();

    void close();

    /** Runs a task on the event loop, never within this call. */
    void execute(Runnable task);

    Future<?> schedule(Runnable task, long delayNanos);

    /** A monotonic clock that is never negative. */
    long nanos();

    long wallMillis();
}
