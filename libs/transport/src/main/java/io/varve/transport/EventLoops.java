// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * The threads that do network I/O, on native epoll where there is one. One thread owns each connection. Shared by any
 * number of servers and channels of a process, which must be closed first. *Thread-safe.*
 */
public final class EventLoops implements AutoCloseable {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    private final EventLoopGroup boss;
    private final EventLoopGroup workers;
    private final boolean nativeTransport;

    private EventLoops(EventLoopGroup boss, EventLoopGroup workers, boolean nativeTransport) {
        this.boss = boss;
        this.workers = workers;
        this.nativeTransport = nativeTransport;
    }

    /**
     * Threads start when first used, as daemons.
     *
     * @param name threads are called {@code <name>-accept-1} and {@code <name>-loop-1} to {@code -n}
     * @param workers threads for connections, at least 1; more than cores only help when callbacks wait
     */
    public static EventLoops open(String name, int workers) {
        return open(name, workers, Epoll.isAvailable());
    }

    static EventLoops open(String name, int workers, boolean nativeTransport) {
        IoHandlerFactory handlers = nativeTransport ? HalfCloseEpollHandler.newFactory() : NioIoHandler.newFactory();
        return new EventLoops(
                new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory(name + "-accept", true), handlers),
                new MultiThreadIoEventLoopGroup(workers, new DefaultThreadFactory(name + "-loop", true), handlers),
                nativeTransport);
    }

    /** Returns a view with one of the I/O threads, for a server whose connections share state. It must not be closed. */
    public EventLoops oneWorker() {
        return new EventLoops(boss, workers.next(), nativeTransport);
    }

    /** Returns the thread that accepts connections. */
    public EventLoopGroup acceptor() {
        return boss;
    }

    /** For work that must run on one I/O thread, such as feeding a stream: `workers().next()`. */
    public EventLoopGroup workers() {
        return workers;
    }

    /** Returns an executor for each I/O thread. It schedules a task, because Netty runs scheduled tasks only after it has read its sockets. */
    public List<Executor> afterSockets() {
        List<Executor> executors = new ArrayList<>();
        workers.forEach(loop -> executors.add(task -> {
            var unused = loop.schedule(task, 0, TimeUnit.NANOSECONDS);
        }));
        return executors;
    }

    Class<? extends Channel> socketType() {
        return nativeTransport ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    /** Server sockets that see each connection before anybody reads from it. */
    ChannelFactory<ServerChannel> serverSockets(ListenerSocket at, Consumer<Channel> admitted) {
        return () -> {
            ServerChannel socket = nativeTransport ? new EpollServerSocketChannel() : new NioServerSocketChannel();
            AtomicInteger open = new AtomicInteger();
            socket.pipeline().addLast(new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext ctx, Object accepted) {
                    Channel channel = (Channel) accepted;
                    if (admit(at, channel, open)) {
                        admitted.accept(channel);
                        ctx.fireChannelRead(accepted);
                    } else {
                        channel.unsafe().closeForcibly(); // It has no event loop yet.
                    }
                }
            });
            return socket;
        };
    }

    /** @param open the number of connections to this port */
    private static boolean admit(ListenerSocket at, Channel channel, AtomicInteger open) {
        ConnectionBudget budget = at.limit().budget();
        if (!budget.tryAcquire(channel.remoteAddress(), open.get())) {
            return false;
        }
        // A proxy's connection counts for an address when its header has named the client.
        if (!at.proxies().contains(channel.remoteAddress()) && !at.limit().admit(channel)) {
            budget.release();
            return false;
        }
        open.incrementAndGet();
        var unused = channel.closeFuture().addListener(closed -> {
            open.decrementAndGet();
            budget.release();
        });
        return true;
    }

    /** Waits for the threads to end, for a few seconds at most. */
    @Override
    public void close() {
        var accepting = boss.shutdownGracefully(0, CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        var working = workers.shutdownGracefully(0, CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        accepting.awaitUninterruptibly(CLOSE_TIMEOUT.toMillis());
        working.awaitUninterruptibly(CLOSE_TIMEOUT.toMillis());
    }
}
