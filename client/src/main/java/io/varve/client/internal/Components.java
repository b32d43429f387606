// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells observers of a client's open producers, consumers and subscriptions, including those that a subscription owns.
 * <i>Thread-safe.</i>
 */
public final class Components {
    /** Its methods are called one at a time. */
    public interface Observer {
        /** @param group the consumer group or queue, or empty if there is none */
        void opened(AutoCloseable component, String group);

        void closed(AutoCloseable component);

        /** The last call, which follows the observer's removal or the closing of the client. */
        void removed();
    }

    private final Map<AutoCloseable, String> groups = new HashMap<>();
    private final List<Observer> observers = new ArrayList<>();
    private boolean isClosed;

    /** Adds an observer, and reports the components that are already open to it. */
    public synchronized void add(Observer observer) {
        if (isClosed) {
            observer.removed();
        } else {
            observers.add(observer);
            groups.forEach(observer::opened);
        }
    }

    public synchronized void remove(Observer observer) {
        if (observers.remove(observer)) {
            observer.removed();
        }
    }

    synchronized void opened(AutoCloseable component, String group) {
        groups.put(component, group);
        observers.forEach(observer -> observer.opened(component, group));
    }

    synchronized void closed(AutoCloseable component) {
        if (groups.remove(component) != null) {
            observers.forEach(observer -> observer.closed(component));
        }
    }

    synchronized void close() {
        isClosed = true;
        List.copyOf(observers).forEach(this::remove);
    }
}
