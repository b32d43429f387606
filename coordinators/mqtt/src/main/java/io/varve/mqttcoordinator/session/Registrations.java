// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.route.FilterTrie;
import io.varve.proto.internal.v1.FilterChange;
import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.ReadMessages;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/** A shard's filters, and their copies at the dispatchers that it reads from (M7). */
final class Registrations {
    private static final int FILTERS_PER_CHANGE = 128;

    private static final class Copy {
        long id;
        long sequence;
    }

    final FilterTrie<Session> sessions = new FilterTrie<>();
    private final Shard shard;
    private final Map<String, Integer> counts = new LinkedHashMap<>();
    private final Map<Integer, Copy> copies = new TreeMap<>();

    Registrations(Shard shard) {
        this.shard = shard;
    }

    int count() {
        return counts.size();
    }

    void add(String filter, Session session) {
        sessions.add(filter, session);
        if (counts.merge(filter, 1, Integer::sum) == 1) {
            copies.forEach(
                    (node, copy) -> send(node, copy, FilterChange.newBuilder().addAdded(filter)));
        }
    }

    void remove(String filter, Session session) {
        sessions.remove(filter, session);
        if (counts.merge(filter, -1, Integer::sum) == 0) {
            counts.remove(filter);
            copies.forEach(
                    (node, copy) -> send(node, copy, FilterChange.newBuilder().addRemoved(filter)));
        }
    }

    /** Makes a read depend on the current filters, and sends them first if the node has no copy. */
    void stamp(int node, ReadMessages.Builder read) {
        Copy copy = copies.get(node);
        if (copy == null) {
            copy = new Copy();
            copy.id = shard.cores.nextNumber();
            copies.put(node, copy);
            Iterator<String> filters = counts.keySet().iterator();
            do {
                FilterChange.Builder change = FilterChange.newBuilder();
                while (filters.hasNext() && change.getAddedCount() < FILTERS_PER_CHANGE) {
                    change.addAdded(filters.next());
                }
                send(node, copy, change);
            } while (filters.hasNext());
        }
        read.setRegistration(copy.id).setRegistrationSequence(copy.sequence);
    }

    /** Returns whether a registration still gets every change of the filters. */
    boolean isMaintained(long id) {
        for (Copy copy : copies.values()) {
            if (copy.id == id) {
                return true;
            }
        }
        return false;
    }

    /** A dispatcher has lost this registration, or one of its changes. */
    void lost(long id) {
        copies.values().removeIf(copy -> copy.id == id);
    }

    private void send(int node, Copy copy, FilterChange.Builder change) {
        shard.cores
                .peers()
                .send(
                        node,
                        LinkMessage.newBuilder()
                                .setFilters(change.setShard(shard.number)
                                        .setRegistration(copy.id)
                                        .setSequence(++copy.sequence)));
    }
}
