// SPDX-License-Identifier: Apache-2.0
package io.varve.node.sample;

import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Int64Value;
import io.micrometer.core.instrument.Gauge;
import io.varve.broker.Broker;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.diagnostics.TopicPurpose;
import io.varve.broker.security.Caller;
import io.varve.coordinator.Coordinator;
import io.varve.coordinator.CoordinatorLoops;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Entry;
import io.varve.coordinator.core.StateMachine;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.TopicsChange;
import io.varve.coordinator.core.TopicsView;
import io.varve.grpc.call.ServiceBinder;
import io.varve.node.config.FeatureSettings;
import io.varve.node.config.SettingKey;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** Stores marks in an internal topic. It is in a package of its own, so it can use only what the node offers to every feature. */
public final class TallyFeature implements Feature.WithTopic {
    public static final CoordinatorTopic TOPIC = new CoordinatorTopic("__varve_tally", 1, "tally");

    private static final SettingKey<Integer> GOAL = SettingKey.whole(
            "tally.goal", 0, 0, 100, "marks", "The number of marks below which the cluster has a notice.");
    public static final FeatureSettings SETTINGS = new FeatureSettings(
            "Tally", "Memory", List.of(GOAL), (values, storage, memory) -> new Config(values.take(GOAL)));

    private record Config(int goal) {}

    private final FeatureContext node;
    private final AtomicLong marks = new AtomicLong();
    private CoordinatorLoops<Coordinator<Tally>> coordinator;
    private InternalTopic topic;
    private InternalTopicCreator creator;
    private Broker broker;

    public TallyFeature(FeatureContext node) {
        this.node = node;
    }

    @Override
    public String name() {
        return "tally";
    }

    @Override
    public void start() {
        coordinator = new CoordinatorLoops<>(
                node.loops(),
                CoordinatorMemory.unbounded(),
                (index, loop, memory) -> new Coordinator<>(
                        TOPIC,
                        (shard, timers) -> new Tally(),
                        memory,
                        loop,
                        () -> {},
                        error -> {},
                        FeatureContext::failed),
                part -> part);
        topic = node.topic(coordinator);
        creator = node.creator(TOPIC);
        Gauge.builder("tally.marks", marks::get).register(node.metrics().registry());
        node.every("checking the tally", Duration.ofMillis(20), () -> {
            if (marks.get() > 0) {
                // A real feature adds reasons of its own to HealthReason.
                node.health().warn(name(), HealthReason.TASK_FAILED, "the tally has " + marks + " marks");
            }
        });
    }

    @Override
    public TopicPurpose purpose() {
        return new TopicPurpose(TOPIC.name(), HealthReason.OFFSETS_TOPIC_FEW_REPLICAS, "tallies", "marks");
    }

    @Override
    public InternalTopic topic() {
        return topic;
    }

    @Override
    public void serve(Broker assembled) {
        broker = assembled;
        node.servePublic(
                new ServiceBinder(TallyService.DESCRIPTOR, node.calls()).sync(TallyService.COUNT, this::count));
        assembled.diagnostics().add(caller -> CompletableFuture.completedFuture(notices()));
    }

    private Int64Value count(Caller caller, DynamicMessage request) {
        caller.authorize(request);
        return Int64Value.of(marks.get());
    }

    private List<ClusterProblem> notices() {
        long missing = node.config().feature(Config.class).goal() - marks.get();
        var notice = ClusterProblem.newBuilder()
                .setReason("TALLY_BELOW_GOAL")
                .setMessage("the tally needs " + missing + " more marks");
        return missing > 0 ? List.of(notice.build()) : List.of();
    }

    public Broker broker() {
        return broker;
    }

    /** Completes when the mark is committed, and fails while the shard is not loaded. */
    public CompletableFuture<Boolean> mark() {
        Mark mark = new Mark(new byte[] {1}, new byte[] {1});
        return creator.ready().thenCompose(ready -> coordinator.of(0).write(0, tally -> Step.of(List.of(mark), true)));
    }

    @Override
    public void stop() {
        coordinator.close();
    }

    private record Mark(byte[] key, byte[] value) implements Entry {}

    /** No write fails in the test, so it needs no snapshots. */
    private final class Tally implements StateMachine {
        @Override
        public void load(long offset, ByteBuffer key, ByteBuffer value) {
            marks.set(offset + 1);
        }

        @Override
        public void replay(long offset, Entry entry) {
            marks.set(offset + 1);
        }

        @Override
        public void begin(TopicsView topics) {}

        @Override
        public void snapshot(long offset) {}

        @Override
        public void revertTo(long offset) {}

        @Override
        public void forgetBefore(long offset) {}

        @Override
        public void topicsChanged(TopicsChange change) {}

        @Override
        public void end() {}
    }
}
