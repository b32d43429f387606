// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Lists, restores and purges the backups in the cluster's remote store. The store keeps each tiered topic under a <i>prefix</i>. Every method needs a
 * super user, and can be repeated. <i>Thread-safe.</i>
 */
public interface AdminBackups {
    /** How a prefix relates to this cluster. */
    enum State {
        /** It belongs to a tiered topic. */
        LIVE,
        /** A restore is filling it. */
        RESTORING,
        /** Its topic was deleted or is no longer tiered. It is purged after {@code remote.delete.delay.ms}. */
        DELETED,
        /** It belongs to another cluster, or to a lost one. */
        UNOWNED,
        /** A state that this client does not know. */
        UNKNOWN
    }

    /**
     * The objects of one topic.
     *
     * @param topic empty if the name is unknown
     * @param restorePoint every record that was acknowledged before this time can be restored
     * @param problem why the prefix cannot be read
     */
    record Prefix(
            String id,
            String topic,
            State state,
            int partitions,
            long sizeBytes,
            Optional<Instant> restorePoint,
            Optional<String> problem) {}

    /**
     * What to restore. Begin with {@link #ofTopics} or {@link #ofAll}.
     *
     * @param ids the prefixes to use for names that have several
     * @param newName the new name of the only topic; empty to keep its name
     * @param replicationFactor 0 for the one that each topic had
     * @param force whether to restore topics that have no common restore point
     */
    record Restore(
            List<String> topics, boolean all, List<String> ids, String newName, int replicationFactor, boolean force) {
        public Restore {
            topics = List.copyOf(topics);
            ids = List.copyOf(ids);
        }

        public static Restore ofTopics(String... topics) {
            return new Restore(List.of(topics), false, List.of(), "", 0, false);
        }

        /** Selects every unowned prefix whose topic was not deleted. */
        public static Restore ofAll() {
            return new Restore(List.of(), true, List.of(), "", 0, false);
        }

        public Restore withIds(String... chosen) {
            return new Restore(topics, all, List.of(chosen), newName, replicationFactor, force);
        }

        public Restore withNewName(String name) {
            return new Restore(topics, all, ids, name, replicationFactor, force);
        }

        public Restore withReplicationFactor(int replicas) {
            return new Restore(topics, all, ids, newName, replicas, force);
        }

        public Restore withForce(boolean forced) {
            return new Restore(topics, all, ids, newName, replicationFactor, forced);
        }
    }

    /**
     * What a restore does.
     *
     * @param prefixes the id of the prefix from which each new topic is restored, by the topic's name
     * @param restorePoint where groups and queues resume; empty if a forced restore has none
     */
    record Plan(Map<String, String> prefixes, long sizeBytes, Optional<Instant> restorePoint) {}

    /**
     * A completed restore.
     *
     * @param skippedGroups why a group or a queue did not get all its offsets or configs, by its name
     */
    record Restored(Plan plan, Map<String, String> skippedGroups) {}

    /** Lists the prefixes, ordered by topic. */
    CompletableFuture<List<Prefix>> list();

    /** Returns what {@link #restore} would do, and changes nothing. */
    CompletableFuture<Plan> plan(Restore restore);

    /**
     * Restores topics, and completes when all are writable. They then have {@code remote.retention.hold=true}. The cluster continues a restore that
     * has started even if the future fails or is cancelled, until its topic is deleted.
     */
    CompletableFuture<Restored> restore(Restore restore);

    /** Deletes all objects of a deleted prefix, or of an unowned one that has been idle for a day. This cannot be undone. */
    CompletableFuture<Void> purge(String id);
}
