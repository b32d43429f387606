// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.data.PartitionCoordinatorLog;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.group.GroupLagSampler;
import io.varve.broker.group.LocalGroups;
import io.varve.broker.transaction.WriteAdmissions;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.loop.LoopThread;
import io.varve.metadata.image.FeatureRange;
import io.varve.proto.v1.GroupDescription;
import io.varve.transport.BufferPool;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The coordinator of consumer groups, which must be there before the first partition leads. */
final class GroupsStep implements NodeStep {

    private static final Logger LOG = LoggerFactory.getLogger(GroupsStep.class);
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(10);

    private final CoreSteps base;
    private volatile @Nullable GroupLagSampler sampler; // volatile: set at the start, read by scrapes
    private @Nullable GroupCoordinator coordinator;
    private @Nullable InternalTopic led;

    GroupsStep(CoreSteps base) {
        this.base = base;
    }

    @Override
    public String name() {
        return "groups";
    }

    @Override
    public void start() {
        GroupCoordinator started = new GroupCoordinator(
                base.config().groups(),
                base.threads().stateMemory(),
                LoopThread.factory(),
                (doing, cause) -> LOG.error("{} failed", doing, cause));
        coordinator = started;
        led = new InternalTopic(
                started.runtime(),
                base.config().identity().id(),
                base.metadata().source()::image,
                partition -> new PartitionCoordinatorLog(
                        partition, BufferPool.DEFAULT, System::nanoTime, PartitionCoordinatorLog.WINDOW_BYTES));
    }

    /** What partitions tell when they begin or cease to lead. */
    InternalTopic led() {
        return Objects.requireNonNull(led);
    }

    GroupCoordinator coordinator() {
        return Objects.requireNonNull(coordinator);
    }

    LocalGroups local(WriteAdmissions admissions) {
        return new LocalGroups(coordinator(), led(), admissions);
    }

    InternalTopicCreator offsetsTopic() {
        return new InternalTopicCreator(
                GroupSettings.TOPIC,
                FeatureRange.GROUPS,
                base.metadata().source()::image,
                base.controller().controller(),
                base.config().quorum().voters().size(),
                base.config().memory().maxBatchBytes());
    }

    GroupLagSampler startSampling(LocalGroups local, PartitionQueries offsets) {
        GroupLagSampler started = new GroupLagSampler(local, offsets);
        var unused = base.threads().timer().every("sampling consumer group lag", SAMPLE_INTERVAL, () -> {
            var sampling = started.sample();
        });
        sampler = started;
        return started;
    }

    /** The latest sample. */
    List<GroupDescription> groups() {
        GroupLagSampler started = sampler;
        return started == null ? List.of() : started.latest();
    }

    @Override
    public void stop() {
        if (coordinator != null) {
            coordinator.close();
        }
    }
}
