// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The kinds of state that backups and links copy, in the order of their import. It seals and opens their pages (C2). <i>Thread-safe.</i> */
public final class ClusterState {
    private final List<StateKind> kinds = new CopyOnWriteArrayList<>();
    private final Supplier<String> clusterId;
    private final LongSupplier clockMs;
    private final BackupKey key;

    public ClusterState(Supplier<String> clusterId, LongSupplier clockMs, BackupKey key) {
        this.clusterId = clusterId;
        this.clockMs = clockMs;
        this.key = key;
    }

    public String clusterId() {
        return clusterId.get();
    }

    public void add(StateKind kind) {
        if (kind(kind.name()).isPresent()) {
            throw new IllegalArgumentException("two kinds of state are named " + kind.name());
        }
        kinds.add(kind);
    }

    /** Returns the kinds by stage, and then in the order in which they were added. */
    public List<StateKind> kinds() {
        return kinds.stream().sorted(Comparator.comparing(StateKind::stage)).toList();
    }

    public Optional<StateKind> kind(String name) {
        return kinds.stream().filter(kind -> kind.name().equals(name)).findFirst();
    }

    /** Whether this node can export and open sealed kinds. */
    public boolean hasKey() {
        return key.isPresent();
    }

    private boolean isSealed(StateKind kind) {
        return kind.isSealed() || (kind.needsAuthentication() && hasKey());
    }

    /** Reads a page in the form in which it may leave the cluster. For a sealed kind, it fails if this node has no key. */
    public CompletableFuture<StatePage> export(StateKind kind, ByteString cursor) {
        return export(kind, cursor, clusterId.get());
    }

    /** @param origin takes the place of the cluster id, so that the page opens only as a part of one restore point */
    public CompletableFuture<StatePage> export(StateKind kind, ByteString cursor, String origin) {
        long timeMs = clockMs.getAsLong();
        return CompletableFuture.completedFuture(cursor).thenCompose(kind::read).thenApply(read -> {
            StatePage page = read.toBuilder()
                    .setKind(kind.name())
                    .setClusterId(origin)
                    .setTimeMs(timeMs)
                    .build();
            return isSealed(kind) ? key.seal(page) : page;
        });
    }

    /**
     * Returns the entries of an exported page. For a sealed kind, this also proves the page's cluster id and time.
     *
     * @param writer the id of the cluster that must have exported it, or the origin that it was exported with
     * @throws BrokerException with {@code INVALID_CONFIG} for a missing or wrong key, and {@code REMOTE_OBJECT_DAMAGED} for a page that was changed
     */
    public List<StateEntry> open(StateKind kind, StatePage page, String writer) {
        if (!page.getKind().equals(kind.name()) || !page.getClusterId().equals(writer)) {
            throw BackupKey.changed(kind.name(), "is of another kind or from another cluster or restore point");
        }
        if (page.getSealed().isEmpty() && isSealed(kind)) {
            throw BackupKey.changed(kind.name(), "is not encrypted with a backup key");
        }
        return (page.getSealed().isEmpty() ? page : key.open(page)).getEntriesList();
    }
}
