// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.coordinator.CoordinatorTopic;
import java.time.Duration;

/**
 * What groups are allowed and how long they are kept. *Immutable.*
 *
 * @param sessionTimeout a member that was not heard of for so long is lost
 * @param heartbeatInterval how often members are to be heard of
 * @param offsetsRetention a group without members, and positions in topics that no member reads, are forgotten after so long;
 *     {@link #FOREVER} by default
 * @param expiryCheck how often that is looked at
 * @param minIdle how long a group must have been idle before a shortage of memory evicts it
 * @param membersMax of one group
 * @param classic what applies only to members of Kafka's classic protocol
 */
public record GroupSettings(
        Duration sessionTimeout,
        Duration heartbeatInterval,
        Duration offsetsRetention,
        Duration expiryCheck,
        Duration minIdle,
        int membersMax,
        Classic classic) {
    /**
     * A classic member chooses its own session timeout, within these bounds.
     *
     * @param initialRebalanceDelay how long an empty group waits for further members after the first has joined
     */
    public record Classic(Duration minSessionTimeout, Duration maxSessionTimeout, Duration initialRebalanceDelay) {
        /** These are Kafka's defaults. */
        public static final Classic DEFAULT =
                new Classic(Duration.ofSeconds(6), Duration.ofMinutes(30), Duration.ofSeconds(3));
    }

    /** Of the internal topic; never changed, since a group's partition is computed from it. */
    public static final int PARTITIONS = 16;

    public static final CoordinatorTopic TOPIC = new CoordinatorTopic(GroupCoordinator.TOPIC, PARTITIONS, "group");

    /** The longest retention that Kafka's state machine takes, which is 4,000 years. */
    public static final Duration FOREVER = Duration.ofMinutes(Integer.MAX_VALUE);

    public static final GroupSettings DEFAULT = new GroupSettings(
            Duration.ofSeconds(15),
            Duration.ofSeconds(1),
            FOREVER,
            Duration.ofMinutes(10),
            Duration.ofDays(7),
            10_000,
            Classic.DEFAULT);

    /** Returns whether the group's offsets record which dead letters of a queue were redriven. Without them, finished jobs would run again. */
    public static boolean isRedriveProgress(String group) {
        return group.endsWith(".redrive");
    }

    /** Returns the partition of the internal topic that stores this group. */
    public static int partitionOf(String group) {
        return TOPIC.shardOf(group);
    }
}
