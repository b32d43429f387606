// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoOps;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollIoOps;

/**
 * Netty's epoll handler, corrected for connections whose client has closed its output.
 *
 * <p>Such a connection waits for no event. Netty 4.2.21 then removes its socket from the epoll set but still treats it as a member, so the next
 * write that must wait for the client fails, and the response is truncated. This class can go when {@code HalfCloseTest} passes without it.
 */
record HalfCloseEpollHandler(IoHandler epoll) implements IoHandler {
    static IoHandlerFactory newFactory() {
        IoHandlerFactory epoll = EpollIoHandler.newFactory();
        return executor -> new HalfCloseEpollHandler(epoll.newHandler(executor));
    }

    @Override
    public IoRegistration register(IoHandle handle) throws Exception {
        return new Registration(epoll.register(handle));
    }

    @Override
    public void initialize() {
        epoll.initialize();
    }

    @Override
    public int run(IoHandlerContext context) {
        return epoll.run(context);
    }

    @Override
    public void wakeup() {
        epoll.wakeup();
    }

    @Override
    public boolean isCompatible(Class<? extends IoHandle> type) {
        return epoll.isCompatible(type);
    }

    @Override
    public void prepareToDestroy() {
        epoll.prepareToDestroy();
    }

    @Override
    public void destroy() {
        epoll.destroy();
    }

    private static final class Registration implements IoRegistration {
        private final IoRegistration socket;
        private boolean isInSet;

        Registration(IoRegistration socket) {
            this.socket = socket;
        }

        /** Keeps the socket in the set once it is there. With edge triggering, a hang-up wakes the loop only once. */
        @Override
        public long submit(IoOps events) {
            boolean isEmpty = ((EpollIoOps) events).value() == 0;
            isInSet |= !isEmpty;
            return socket.submit(isEmpty && isInSet ? EpollIoOps.EPOLLET : events);
        }

        @Override
        @SuppressWarnings("TypeParameterUnusedInFormals") // The signature is Netty's.
        public <T> T attachment() {
            return socket.attachment();
        }

        @Override
        public boolean isValid() {
            return socket.isValid();
        }

        @Override
        public boolean cancel() {
            return socket.cancel();
        }
    }
}
