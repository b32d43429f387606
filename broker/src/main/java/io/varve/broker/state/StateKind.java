// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import com.google.protobuf.ByteString;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * One kind of cluster state that backups and links copy besides records and checkpoints. Each feature implements this for what it stores. The methods
 * work on any node, act as the cluster itself, never block, and complete within a bounded time. Every call can be repeated. <i>Thread-safe.</i>
 */
public interface StateKind {
    /** The size at which a page ends. One large entry, or a kind that is stored in the metadata, can exceed it. */
    int PAGE_BYTES = 512 * 1024;

    /** When a kind is imported. */
    enum Stage {
        /** It does not depend on topics, or topics depend on it. */
        BEFORE_TOPICS,
        /** It refers to records, so it is exported before the high watermarks are read, and imported when the topics have reached them (X16). */
        AFTER_RECORDS
    }

    /** Returns the name under which its pages are stored. */
    String name();

    Stage stage();

    /** Whether it has secrets or grants access, so that it leaves the cluster only encrypted with the backup key. */
    default boolean isSealed() {
        return false;
    }

    /** Whether a forged entry could widen what ACLs allow, as a route to another topic would. Such a kind is sealed wherever there is a key (C2). */
    default boolean needsAuthentication() {
        return false;
    }

    /**
     * Whether it is too large for the metadata and changes with traffic. Such a kind stores {@code copied_by} with each entry. Every other kind has
     * exactly one page.
     */
    default boolean isBulk() {
        return false;
    }

    /** Reads the entries and the next cursor of the page at a cursor, which is empty at first. It fails rather than omit an entry. */
    CompletableFuture<StatePage> read(ByteString cursor);

    /**
     * Creates or replaces entries in a safe order, and writes nothing for those that are equal already. It fails if a retry may help.
     *
     * @param link the link that copies them; empty for a restore
     * @return by key, why an entry was left out
     */
    CompletableFuture<Map<String, Omission>> put(List<StateEntry> entries, String link);

    /** Removes entries that {@link #read} has returned in this cluster, in a safe order. The result is as for {@link #put}. */
    CompletableFuture<Map<String, Omission>> remove(List<StateEntry> entries);
}
