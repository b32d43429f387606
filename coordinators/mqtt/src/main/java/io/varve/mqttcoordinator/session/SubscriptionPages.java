// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import static java.util.Objects.requireNonNull;

import io.varve.mqttcoordinator.session.Session.Subscription;
import io.varve.proto.MqttFilters;
import io.varve.proto.coordinator.v1.RetainedCursor;
import io.varve.proto.coordinator.v1.StoredSubscription;
import io.varve.proto.coordinator.v1.StoredSubscriptions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Changes a session's subscriptions and retained cursors, and divides them among records. A change rewrites only the pages that it touches, so
 * its cost does not grow with the session.
 */
final class SubscriptionPages {
    /** The page of a subscription whose SUBSCRIBE is not complete. */
    static final int NONE = -1;

    /** A page takes no further subscription beyond this size. */
    private static final int FULL_BYTES = 16 << 10;

    /** The most bytes of a page's subscriptions and of its cursors. With the session's other parts, they must fit into one batch. */
    private static final int SUBSCRIPTION_BYTES_MAX = 256 << 10;

    private static final int CURSOR_BYTES_MAX = 384 << 10;

    /** The tombstones of all pages must fit into one batch. */
    private static final int PAGES_MAX = 2048;

    private static final class Page {
        final List<String> filters = new ArrayList<>(1);
        int bytes;
        boolean changed;
        boolean written;
    }

    /** The estimated heap of the subscriptions, whose filters are also in the tries of the shard and of a dispatcher. */
    long heapBytes;

    /** The number of shared subscriptions. */
    int shared;

    private final Session session;
    private final List<Page> pages = new ArrayList<>(0);
    private boolean changed;

    SubscriptionPages(Session session) {
        this.session = session;
    }

    /** Adds a subscription that has no page, or replaces the options of an existing one. */
    void put(Subscription next) {
        Subscription before = session.subscriptions.put(next.options().getFilter(), next);
        heapBytes += heapOf(next) - (before == null ? 0 : heapOf(before));
        shared += before == null && MqttFilters.isShared(next.options().getFilter()) ? 1 : 0;
        changed(next.page());
    }

    @Nullable
    Subscription remove(String filter) {
        Subscription removed = session.subscriptions.remove(filter);
        if (removed != null) {
            heapBytes -= heapOf(removed);
            shared -= MqttFilters.isShared(filter) ? 1 : 0;
            session.retained.remove(filter);
            if (removed.page() != NONE) {
                pages.get(removed.page()).filters.remove(filter);
                pages.get(removed.page()).bytes -= encode(removed).getSerializedSize();
                changed(removed.page());
            }
        }
        return removed;
    }

    /**
     * Gives new subscriptions their pages, and starts the cursors. Returns false if they cannot be stored; the caller must then remove the new
     * subscriptions.
     */
    boolean store(Collection<String> added, Map<String, RetainedCursor> cursors) {
        int number = 0;
        for (String filter : added) {
            Subscription subscription = subscription(filter);
            int bytes = encode(subscription).getSerializedSize();
            while (!page(number).filters.isEmpty() && page(number).bytes + bytes > FULL_BYTES) {
                number++;
            }
            if (number >= PAGES_MAX || page(number).bytes + bytes > SUBSCRIPTION_BYTES_MAX) {
                return false;
            }
            add(number, subscription, bytes);
        }
        if (cursors.keySet().stream()
                .mapToInt(filter -> subscription(filter).page())
                .distinct()
                .anyMatch(touched -> cursorBytes(pages.get(touched), cursors) > CURSOR_BYTES_MAX)) {
            return false;
        }
        cursors.values().forEach(this::moveCursor);
        return true;
    }

    private void add(int number, Subscription subscription, int bytes) {
        page(number).filters.add(subscription.options().getFilter());
        page(number).bytes += bytes;
        put(new Subscription(subscription.options(), subscription.starts(), number));
    }

    private long cursorBytes(Page page, Map<String, RetainedCursor> replacements) {
        return page.filters.stream()
                .map(filter -> replacements.getOrDefault(filter, session.retained.get(filter)))
                .filter(Objects::nonNull)
                .mapToLong(RetainedCursor::getSerializedSize)
                .sum();
    }

    void moveCursor(RetainedCursor cursor) {
        session.retained.put(cursor.getFilter(), cursor);
        cursorChanged(cursor.getFilter());
    }

    void endCursor(String filter) {
        session.retained.remove(filter);
        cursorChanged(filter);
    }

    private void cursorChanged(String filter) {
        int number = subscription(filter).page();
        if (number > 0) {
            changed(number);
        }
    }

    /** Returns the cursors of page 0, which are stored with the session's deliveries. */
    List<RetainedCursor> firstCursors() {
        return session.retained.isEmpty() ? List.of() : cursors(page(0)).toList();
    }

    void changedAll() {
        for (int number = 0; number < pages.size(); number++) {
            changed(number);
        }
    }

    private void changed(int number) {
        if (number != NONE) {
            pages.get(number).changed = true;
            changed = true;
        }
    }

    /** Passes on the number and the value of each page that has to be written. The value is null for a tombstone. */
    void takeChanges(BiConsumer<Integer, StoredSubscriptions.@Nullable Builder> write) {
        for (int number = 0; changed && number < pages.size(); number++) {
            Page page = pages.get(number);
            if (page.changed && (page.written || !page.filters.isEmpty())) {
                page.written = !page.filters.isEmpty();
                write.accept(number, page.written ? encode(number, page) : null);
            }
            page.changed = false;
        }
        changed = false;
    }

    private StoredSubscriptions.Builder encode(int number, Page page) {
        StoredSubscriptions.Builder stored = StoredSubscriptions.newBuilder();
        page.bytes = 0;
        for (String filter : page.filters) {
            StoredSubscription one = encode(subscription(filter));
            stored.addSubscriptions(one);
            page.bytes += one.getSerializedSize();
        }
        if (number > 0) {
            cursors(page).forEach(stored::addRetained);
        } else if (session.group != null) {
            stored.addAllMembers(session.group.members.keySet());
        }
        return stored;
    }

    /** Replaces a page by a record of the log, or by its tombstone. */
    void load(int number, @Nullable StoredSubscriptions stored) {
        Page page = page(number);
        List.copyOf(page.filters).forEach(this::remove);
        if (stored != null) {
            for (StoredSubscription one : stored.getSubscriptionsList()) {
                remove(one.getSubscription()
                        .getFilter()); // A filter is in one page at a time, and the later record decides.
                add(
                        number,
                        new Subscription(one.getSubscription(), Offsets.of(one.getStartsList()), NONE),
                        one.getSerializedSize());
            }
            stored.getRetainedList().forEach(cursor -> session.retained.put(cursor.getFilter(), cursor));
        }
        page.written = stored != null;
        page.changed = false;
    }

    private Stream<RetainedCursor> cursors(Page page) {
        return page.filters.stream().map(session.retained::get).filter(Objects::nonNull);
    }

    private Subscription subscription(String filter) {
        return requireNonNull(session.subscriptions.get(filter));
    }

    private Page page(int number) {
        while (pages.size() <= number) {
            pages.add(new Page());
        }
        return pages.get(number);
    }

    static StoredSubscription encode(Subscription subscription) {
        return StoredSubscription.newBuilder()
                .setSubscription(subscription.options())
                .addAllStarts(subscription.starts().encode())
                .build();
    }

    /** The offsets count once they are known. */
    private static int heapOf(Subscription subscription) {
        return HeapSizes.ofFilter(subscription.options().getFilter())
                + (subscription.page() == NONE
                        ? 0
                        : Long.BYTES * subscription.starts().size());
    }
}
