// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

/**
 * The feature levels that a node's release supports, both ends inclusive. <i>Immutable.</i>
 *
 * <p>The levels up to {@link #BASELINE} matter only in this module, which replays old logs and may lead old voters.
 */
public record FeatureRange(int min, int max) {

    /** From this level on, nodes coordinate consumer groups, and the topic that stores the groups can be created. */
    public static final int GROUPS = 2;

    /** From this level on, partitions can be reassigned, and nodes can be drained and removed. */
    public static final int MOVES = 3;

    /** From this level on, there are users and ACLs. */
    public static final int ACCESS = 4;

    /**
     * From this level on, topics take the names and configs that Kafka's do: unreserved names that begin with {@code __}, and configs that only tune
     * Kafka's storage. Older voters refuse both, and their metadata would diverge.
     */
    public static final int KAFKA_TOPICS = 5;

    /** From this level on, the metadata keeps a notice of each unclean election until an operator acknowledges it. */
    public static final int DATA_LOSS_NOTICES = 5;

    /** From this level on, logs may contain transactions, and leaders check the condition of a conditional append (T24). */
    public static final int TRANSACTIONS = 5;

    /** From this level on, there are queues, group configs and the topic config {@code delayed.delivery} (Q23). */
    public static final int QUEUES = 6;

    /** From this level on, there are MQTT routes, ACLs for MQTT topics, the topic {@code __mqtt_state} and MQTT's peer messages. */
    public static final int MQTT = 7;

    /** From this level on, the metadata marks slow nodes, and nodes use the peer messages that came with that release. */
    public static final int SLOW_NODES = 8;

    /**
     * From this level on, the controller validates new partitions against the memory of the nodes, and a lack of memory is a health problem. MQTT
     * gains pages of subscriptions, packets above 1,000,000 bytes, reservations for retained messages, and routes with publisher order.
     */
    public static final int MEMORY_BOUNDS = 9;

    /** From this level on, the metadata records which nodes have replaced their disks. */
    public static final int REPLACED_DISKS = 9;

    /** From this level on, the metadata records which partitions an operator placed, and the cluster can heal itself (P59). */
    public static final int HEALING = 9;

    /** From this level on, the metadata stores the configs of the cluster, of roles, of client quotas and of prefixes of topic names. */
    public static final int ENTITY_CONFIGS = 9;

    /** From this level on, there are mirror links and topics that are not writable (X4), and peer appends carry the tombstone horizon (X10). */
    public static final int MIRRORING = 10;

    /** From this level on, topics can be tiered, and the metadata has the remote store's id and the removed prefixes (O1, O14). */
    public static final int TIERING = 11;

    /** From this level on, a topic can hold the schema registry (R1), topics can validate schema ids, and there are ACLs for subjects. */
    public static final int SCHEMAS = 12;

    /** From this level on, nodes exchange progress reports, and the metadata marks stalled nodes (P64, P66). */
    public static final int STALLS = 13;

    /** From this level on, a topic config selects how leaders check the records in clients' batches. */
    public static final int RECORD_CHECKS = 13;

    /** Backups and links of the whole cluster, and consistent restore points. */
    public static final int CLUSTER_COPIES = 13;

    /** From this level on, followers with a full disk keep their sessions, and leaderships move away from a full node (H14, H17). */
    public static final int FULL_DISKS = 14;

    /** From this level on, replicas with holes stay in service, and are patched from other copies (H1 to H13). */
    public static final int REPAIR = 14;

    /** From this level on, a reassignment in progress follows a change of Kafka's throttle configs. */
    public static final int LIVE_THROTTLES = 14;

    /** From this level on, nodes use the commands, configs and peer messages of the defaults that keep data, which 0.6.0 does not know. */
    public static final int SAFE_DEFAULTS = 15;

    /** From this level on, a node may keep several replication links to another. */
    public static final int SEVERAL_LINKS = 15;

    /** From this level on, a topic can have conditions on single keys (T31). */
    public static final int KEY_CONDITIONS = 15;

    /** From this level on, a topic can limit the decompressed size of a record. */
    public static final int DECOMPRESSED_LIMIT = 15;

    /** From this level on, there are Streams groups, and consumer groups have configs. */
    public static final int STREAMS_GROUPS = 15;

    /** From this level on, nodes ask each other for their clients. */
    public static final int CLIENT_LISTS = 15;

    /** A node whose software supports this level knows the command {@code RaiseToBaseline}, whatever the cluster's level is. */
    public static final int SKIPPING_RAISE = 15;

    /** The lowest level at which a node of this release serves, which is the highest level of the previous release. */
    public static final int BASELINE = 14;

    /** The levels at which this release can register. They begin below the baseline, because a node must register before it can raise the level. */
    public static final FeatureRange SUPPORTED = new FeatureRange(1, SAFE_DEFAULTS);

    public boolean contains(int level) {
        return min <= level && level <= max;
    }
}
