// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

/** Feature levels that a node's software understands, both ends inclusive. *Immutable.* */
public record FeatureRange(int min, int max) {

    /** From here on nodes look after groups of consumers: the topic that keeps them is made when all of them do. */
    public static final int GROUPS = 2;

    /** From here on replicas move, and nodes leave: commands and records that older voters would stop at. */
    public static final int MOVES = 3;

    /** From here on there are users and rules. */
    public static final int ACCESS = 4;

    /**
     * From here on topics take the names and configs that Kafka's do: unreserved names that begin with {@code __}, and configs that
     * only tune Kafka's storage. Older voters refuse both, and their metadata would diverge.
     */
    public static final int KAFKA_TOPICS = 5;

    /** From here on the metadata keeps a notice of each unclean election until an operator acknowledges it. */
    public static final int DATA_LOSS_NOTICES = 5;

    /** From here on logs may contain transactions, and leaders check the condition of a conditional append (T24). */
    public static final int TRANSACTIONS = 5;

    /** From here on there are queues, group configs and the topic config {@code delayed.delivery} (Q23). */
    public static final int QUEUES = 6;

    /** From here on there are MQTT routes, ACLs for MQTT topics, the topic {@code __mqtt_state} and MQTT's peer messages. */
    public static final int MQTT = 7;

    /** From here on the metadata marks slow nodes, and nodes use the peer messages that came with that release. */
    public static final int SLOW_NODES = 8;

    /** A node whose software supports this level serves consumers as a follower, whatever the cluster's level is. */
    public static final int FOLLOWER_READS = 8;

    /** From here on nodes ask each other for their history. */
    public static final int HISTORY = 8;

    /** From here on the controller validates new partitions against the memory of the nodes, and a lack of memory is a health problem.
     * MQTT gains pages of subscriptions, packets above 1,000,000 bytes, reservations for retained messages, and routes with publisher order. */
    public static final int MEMORY_BOUNDS = 9;

    /** From here on the metadata records which nodes have replaced their disks. */
    public static final int REPLACED_DISKS = 9;

    /** From here on the metadata records which partitions an operator placed, and the cluster can heal itself (P59). */
    public static final int HEALING = 9;

    /** From here on the state of queues may contain bitmaps, which have format version 2 (Q23). */
    public static final int QUEUE_BITMAPS = 9;

    /** From here on the metadata stores the configs of the cluster, of roles, of client quotas and of prefixes of topic names. */
    public static final int ENTITY_CONFIGS = 9;

    /** From here on there are mirror links and topics that are not writable (X4), and peer appends carry the tombstone horizon (X10). */
    public static final int MIRRORING = 10;

    /** From here on topics can be tiered, and the metadata has the remote store's id and the removed prefixes (O1, O14). */
    public static final int TIERING = 11;

    /** From here on a topic can hold the schema registry (R1), topics can validate schema ids, and there are ACLs for subjects. */
    public static final int SCHEMAS = 12;

    /** From here on nodes exchange progress reports, and the metadata marks stalled nodes (P64, P66). */
    public static final int STALLS = 13;

    /** From here on a topic config selects how leaders check the records in clients' batches. */
    public static final int RECORD_CHECKS = 13;

    /** From here on the default size limit of batches follows the memory of the nodes. */
    public static final int LARGE_BATCHES = 13;

    /** What this software understands. */
    public static final FeatureRange SUPPORTED = new FeatureRange(1, STALLS);

    public boolean contains(int level) {
        return min <= level && level <= max;
    }
}
