// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.call;

import io.grpc.ServerCall;
import io.grpc.ServerCall.Listener;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Buffers the events of a call until its handler has started. <i>Thread-safe.</i> */
public final class DeferredListener<Q> extends Listener<Q> {

    private final List<Consumer<Listener<Q>>> events = new ArrayList<>(); // guarded by this
    private ServerCall.@Nullable Listener<Q> handler; // guarded by this

    /** Once. */
    public synchronized void begin(Supplier<Listener<Q>> start) {
        Listener<Q> now = start.get();
        handler = now;
        events.forEach(event -> event.accept(now));
        events.clear();
    }

    private synchronized void pass(Consumer<Listener<Q>> event) {
        if (handler == null) {
            events.add(event);
        } else {
            event.accept(handler);
        }
    }

    @Override
    public void onMessage(Q message) {
        pass(to -> to.onMessage(message));
    }

    @Override
    public void onHalfClose() {
        pass(Listener::onHalfClose);
    }

    @Override
    public void onCancel() {
        pass(Listener::onCancel);
    }

    @Override
    public void onComplete() {
        pass(Listener::onComplete);
    }

    @Override
    public void onReady() {
        pass(Listener::onReady);
    }
}
