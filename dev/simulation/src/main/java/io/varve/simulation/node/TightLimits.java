// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.group.GroupSettings;
import io.varve.memory.StateMemory;
import io.varve.metadata.controller.SlowNodeSettings;
import io.varve.metadata.image.TopicImage;
import io.varve.node.partition.TopicSettings;
import io.varve.queue.state.QueueStates;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.leader.LeaderSettings;
import io.varve.replication.link.LinkSettings;
import io.varve.replication.port.NodePush;
import io.varve.replication.producer.ProducerMemory;
import io.varve.simulation.check.ClusterView;
import io.varve.simulation.check.MqttChecks;
import io.varve.simulation.client.QueueScenario;
import io.varve.simulation.engine.FaultPlan;
import io.varve.storage.CompactionSettings;
import io.varve.storage.Durability;
import io.varve.storage.JournalSettings;
import io.varve.storage.LogSettings;
import java.time.Duration;

/** Bounds of a few batches, so that windows, credit and queues of links are full all the time. */
final class TightLimits {
    static final LinkSettings.Limits LINK = new LinkSettings.Limits(1_500, 4_000, 1_000, 300, 5_000, 60);

    /** Short sessions: members are lost, and come back, within a run. What is forgotten by the calendar stays: clocks jump by hours. */
    static final GroupSettings GROUPS = new GroupSettings(
            Duration.ofSeconds(5),
            Duration.ofMillis(500),
            Duration.ofDays(7),
            Duration.ofSeconds(7),
            Duration.ofDays(7),
            100,
            GroupSettings.Classic.DEFAULT);

    private static final long STAGED_BYTES_MAX = 64 << 10;
    private static final int SEGMENT_BYTES = 2 << 10;

    /** The batches of queue state and of MQTT are ten times as large as others, and each would nearly fill a segment. */
    private static final int STATE_SEGMENT_BYTES = 32 << 10;

    /** Short enough that followers which were away for a while find nothing to go on from. */
    private static final Duration SEGMENT_AGE = Duration.ofSeconds(5);

    private static final long RETENTION_MILLIS = 9_000;

    /** Shorter than a few retries or a failover, so that retention often waits for a queue. */
    private static final long JOB_RETENTION_MILLIS = 2_000;

    private static final long RETENTION_BYTES = 12 << 10;
    private static final long SECOND_NANOS = 1_000_000_000L;
    /** Whoever left again and again must be back before the end of a run. */
    private static final LeaderSettings.Steadiness STEADINESS =
            new LeaderSettings.Steadiness(8 * SECOND_NANOS, 30 * SECOND_NANOS, 20 * SECOND_NANOS);

    /** A node that was slow must be back before the end of a run. */
    static final SlowNodeSettings SLOW_NODES =
            new SlowNodeSettings(SlowNodeSettings.DEFAULT.threshold(), Duration.ofSeconds(2));

    private TightLimits() {}

    /** A leader's windows; its times are those of a node, but for how long a run remembers who left. */
    static LeaderSettings leader() {
        LeaderSettings normal = LeaderSettings.DEFAULT;
        return new LeaderSettings(
                2_000,
                800,
                10_000,
                normal.lagNanosMax(),
                normal.flushStallNanos(),
                STEADINESS,
                normal.openTimeoutNanos(),
                normal.proposalTimeoutNanos());
    }

    /** One catch-up at a time. Every other node has budgets of a few batches; the others overflow the queues of their links. */
    static NodePush push(int nodeId) {
        return nodeId % 2 == 0 ? new NodePush(1, 40_000, 8_000) : new NodePush(1, 6_000, 1_000);
    }

    /** Every third node allows one link, so its peers must close their second. */
    static int linksMax(int nodeId) {
        return nodeId % 3 == 0 ? 1 : 2;
    }

    /** A topic's logs and replicas: small enough that edges occur all the time. */
    static TopicSettings topic(TopicImage topic, int nodeId) {
        ReplicaSettings normal = TopicSettings.of(topic, nodeId).replica();
        Durability durability = normal.durability();
        boolean hasJobs = topic.name().equals(QueueScenario.JOBS);
        boolean isKept = topic.internal()
                || QueueTraffic.TOPICS.contains(topic.name())
                || topic.name().startsWith(MqttChecks.TOPIC);
        boolean hasLargeBatches =
                topic.name().equals(QueueStates.TOPIC.name()) || topic.name().contains(MqttChecks.TOPIC);
        LogSettings log = new LogSettings(
                durability,
                hasLargeBatches ? STATE_SEGMENT_BYTES : SEGMENT_BYTES,
                SEGMENT_AGE,
                0,
                LogSettings.DEFAULT.maxBatchBytes(),
                durability == Durability.FLUSHED && !isKept ? RETENTION_BYTES : LogSettings.UNLIMITED,
                hasJobs ? JOB_RETENTION_MILLIS : isKept ? LogSettings.UNLIMITED : RETENTION_MILLIS,
                CompactionSettings.OFF);
        return new TopicSettings(
                topic.id(),
                topic.configs(),
                log,
                new ReplicaSettings(nodeId, durability, false, normal.maxBatchBytes(), STAGED_BYTES_MAX)
                        .withKind(topic.internal(), false));
    }

    /** The settings that a user's topic has configured, but with small segments. */
    static TopicSettings configuredTopic(TopicImage topic, int nodeId) {
        if (topic.internal()) {
            return topic(topic, nodeId);
        }
        TopicSettings normal = TopicSettings.of(topic, nodeId);
        LogSettings log = new LogSettings(
                topic.durability(),
                normal.log().compaction().enabled() ? SEGMENT_BYTES / 3 : SEGMENT_BYTES,
                SEGMENT_AGE,
                0,
                normal.log().maxBatchBytes(),
                normal.log().retentionBytes(),
                normal.log().retentionMillis(),
                normal.log().compaction());
        return new TopicSettings(topic.id(), topic.configs(), log, normal.replica());
    }

    /** In some runs, there is room for little more than the producers that write all the time. */
    static ProducerMemory producerMemory(FaultPlan plan) {
        if (!plan.hasTinyProducerMemory()) {
            return ProducerMemory.unbounded();
        }
        return ProducerMemory.of(
                new StateMemory(plan.shape().transactions() ? 16 << 10 : 6 << 10), ClusterView.PRODUCER_MIN_IDLE);
    }

    /** Nodes of both kinds side by side: every other one flushes in its journal, whose files are soon full. */
    static JournalSettings journal(int nodeId) {
        return nodeId % 2 == 0 ? JournalSettings.OFF : new JournalSettings(64 << 10, 32 << 10, 2, 16 << 10, 0);
    }
}
