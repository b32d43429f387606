// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.netty.buffer.PooledByteBufAllocator;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.coordinator.PartitionCoordinatorLog;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.peer.PeerCalls;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.loop.LoopThread;
import io.varve.metadata.image.FeatureRange;
import io.varve.node.groups.GroupForwardGrpcService;
import io.varve.node.groups.GroupGrpcService;
import io.varve.node.groups.GroupWatch;
import io.varve.proto.v1.GroupDescription;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The coordinator of consumer groups, which must be there before the first partition leads. */
final class GroupsStep implements NodeStep {

    private static final Logger LOG = LoggerFactory.getLogger(GroupsStep.class);
    private static final Duration LOOK = Duration.ofSeconds(10);

    private final Foundation base;
    private volatile @Nullable GroupWatch watch; // volatile: set at the start, read by scrapes
    private @Nullable GroupCoordinator coordinator;
    private @Nullable InternalTopic led;
    private @Nullable InternalTopicCreator topic;

    GroupsStep(Foundation base) {
        this.base = base;
    }

    @Override
    public String name() {
        return "groups";
    }

    @Override
    public void start() {
        GroupCoordinator started = new GroupCoordinator(
                base.config().groups(), LoopThread.factory(), (doing, cause) -> LOG.error("{} failed", doing, cause));
        coordinator = started;
        led = new InternalTopic(
                started.runtime(),
                base.config().identity().id(),
                base.metadata().source()::image,
                partition -> new PartitionCoordinatorLog(
                        partition,
                        PooledByteBufAllocator.DEFAULT,
                        System::nanoTime,
                        PartitionCoordinatorLog.WINDOW_BYTES));
    }

    GroupCoordinator coordinator() {
        return Objects.requireNonNull(coordinator);
    }

    /** What partitions tell when they begin or cease to lead. */
    InternalTopic led() {
        return Objects.requireNonNull(led);
    }

    /** The public service; the one for other nodes is added to their port. */
    GroupGrpcService service(PartitionLookup lookup, PartitionQueries offsets, PeerCalls others) {
        InternalTopic coordinators = led();
        InternalTopicCreator made = new InternalTopicCreator(
                GroupSettings.TOPIC,
                FeatureRange.GROUPS,
                base.metadata().source()::image,
                base.controller().controller(),
                base.config().quorum().voters().size(),
                base.config().memory().maxBatchBytes());
        topic = made;
        base.peers()
                .listener()
                .add(new GroupForwardGrpcService(
                        coordinator(),
                        coordinators,
                        base.access().authentication(),
                        base.threads().calls()));
        GroupGrpcService service = new GroupGrpcService(
                coordinator(),
                coordinators,
                made,
                lookup,
                offsets,
                others,
                base.threads().network().workers(),
                base.threads().calls());
        var unused = base.threads().timer().every("look at groups", LOOK, () -> {
            var looking = service.watch().look();
        });
        watch = service.watch();
        return service;
    }

    /** Completes when the topic that keeps groups is there. */
    CompletableFuture<Void> ready() {
        return Objects.requireNonNull(topic).ready().thenApply(there -> null);
    }

    /** As last looked at. */
    List<GroupDescription> groups() {
        GroupWatch started = watch;
        return started == null ? List.of() : started.groups();
    }

    @Override
    public void stop() {
        if (coordinator != null) {
            coordinator.close();
        }
    }
}
