// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.varve.tiering.store.ObjectStore;
import io.varve.tiering.store.StoreException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The objects of a strongly consistent store. Every operation takes effect at once; {@link SimStore} adds the delays and the failures. */
final class Bucket {
    /** Few, so that most listings have several pages. */
    private static final int LISTING_ENTRIES = 12;

    /** Sees every change that a node makes, before it takes effect. */
    interface Watcher {
        void writing(String key, byte[] bytes);

        void deleting(String key);
    }

    @SuppressWarnings("ArrayRecordComponent")
    record Content(byte[] bytes, String version, long modifiedMillis) {}

    private final NavigableMap<String, Content> objects = new TreeMap<>();
    private final Set<String> hidden = new HashSet<>();
    private final LongSupplier clockMillis;
    private final Watcher watcher;
    private long versions;

    Bucket(LongSupplier clockMillis, Watcher watcher) {
        this.clockMillis = clockMillis;
        this.watcher = watcher;
    }

    /** Returns all objects under a prefix, including the hidden ones. */
    NavigableMap<String, Content> under(String prefix) {
        return objects.subMap(prefix, true, prefix + Character.MAX_VALUE, false);
    }

    /** Returns an object even if it is hidden, or null. */
    @Nullable
    Content find(String key) {
        return objects.get(key);
    }

    /** Writes an object that no node of the cluster has written. */
    String plant(String key, byte[] bytes) {
        String version = "v" + ++versions;
        objects.put(key, new Content(bytes, version, clockMillis.getAsLong()));
        hidden.remove(key);
        return version;
    }

    /** A hidden object is missing for the nodes, as if it were deleted by mistake and later restored from an earlier version. */
    void setHidden(String key, boolean isHidden) {
        if (isHidden) {
            hidden.add(key);
        } else {
            hidden.remove(key);
        }
    }

    boolean isHidden(String key) {
        return hidden.contains(key);
    }

    private @Nullable Content visible(String key) {
        return hidden.contains(key) ? null : objects.get(key);
    }

    String put(String key, byte[] bytes) {
        watcher.writing(key, bytes);
        return plant(key, bytes);
    }

    String putIf(String key, byte[] bytes, @Nullable String version) {
        Content now = visible(key);
        if (!Objects.equals(version, now == null ? null : now.version())) {
            throw StoreException.conditionFailed(key);
        }
        return put(key, bytes);
    }

    Content get(String key) {
        Content found = visible(key);
        if (found == null) {
            throw StoreException.notFound(key);
        }
        return found;
    }

    void delete(String key) {
        if (visible(key) != null) {
            watcher.deleting(key);
            objects.remove(key);
        }
    }

    ObjectStore.Listing list(String prefix, @Nullable String after) {
        List<ObjectStore.Listed> entries = new ArrayList<>();
        String last = after == null ? "" : after;
        for (Map.Entry<String, Content> object : under(prefix).entrySet()) {
            int slash = object.getKey().indexOf('/', prefix.length());
            String key = slash < 0 ? object.getKey() : object.getKey().substring(0, slash + 1);
            if (key.compareTo(last) <= 0 || hidden.contains(object.getKey())) {
                continue;
            } else if (entries.size() == LISTING_ENTRIES) {
                return new ObjectStore.Listing(entries, last);
            }
            Content content = object.getValue();
            entries.add(
                    slash < 0
                            ? new ObjectStore.Listed(key, content.bytes().length, content.modifiedMillis())
                            : new ObjectStore.Listed(key, 0, 0));
            last = key;
        }
        return new ObjectStore.Listing(entries, null);
    }
}
