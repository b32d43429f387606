// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.tools.Program;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.Deque;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;

/**
 * Forwards loopback ports with a delay. Its arguments are pairs of ports, as {@code FROM:TO}. Each line of input sets the round trip in
 * milliseconds. It accepts bytes at once, so only the windows of the two programs limit their throughput, and not those of TCP.
 */
final class DelayProxy {
    private static final int BUFFER_BYTES = 256 << 10;

    private final Deque<ByteBuffer> free = new ConcurrentLinkedDeque<>();
    private volatile long oneWayNanos;

    /** An empty buffer ends the connection. */
    private record Delayed(ByteBuffer bytes, long dueNanos) {}

    public static void main(String[] args) {
        DelayProxy proxy = new DelayProxy();
        Program.run(() -> {
            for (String pair : args) {
                String[] ports = pair.split(":", -1);
                ServerSocketChannel server = ServerSocketChannel.open().bind(loopback(ports[0]));
                Program.spawn(() -> proxy.accept(server, loopback(ports[1])));
            }
            Program.serve(millis -> proxy.oneWayNanos = Long.parseLong(millis) * 500_000);
        });
    }

    private static InetSocketAddress loopback(String port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(port));
    }

    private void accept(ServerSocketChannel server, InetSocketAddress target) throws IOException {
        while (server.isOpen()) {
            SocketChannel from = server.accept();
            try {
                SocketChannel to = SocketChannel.open(target);
                forward(from, to);
                forward(to, from);
            } catch (IOException refused) {
                from.close();
            }
        }
    }

    private void forward(SocketChannel from, SocketChannel to) throws IOException {
        to.setOption(StandardSocketOptions.TCP_NODELAY, true);
        BlockingQueue<Delayed> queue = new LinkedBlockingQueue<>();
        Program.spawn(() -> read(from, queue));
        Program.spawn(() -> write(to, queue));
    }

    private void read(SocketChannel from, BlockingQueue<Delayed> queue) {
        boolean isOpen = true;
        while (isOpen) {
            ByteBuffer bytes = free.pollFirst();
            bytes = bytes == null ? ByteBuffer.allocateDirect(BUFFER_BYTES) : bytes.clear();
            try {
                isOpen = from.read(bytes) >= 0;
            } catch (IOException closed) {
                isOpen = false;
            }
            queue.add(new Delayed(bytes.flip(), System.nanoTime() + oneWayNanos));
        }
    }

    private void write(SocketChannel to, BlockingQueue<Delayed> queue) throws InterruptedException {
        try (to) {
            for (Delayed next = queue.take(); next.bytes().hasRemaining(); next = queue.take()) {
                while (next.dueNanos() - System.nanoTime() > 0) {
                    LockSupport.parkNanos(next.dueNanos() - System.nanoTime());
                }
                to.write(next.bytes());
                free.addFirst(next.bytes());
            }
        } catch (IOException closed) {
            // The other direction reads from this socket, so it ends too.
        }
    }
}
