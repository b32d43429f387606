// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.MetadataRejection;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.machine.World;
import io.varve.proto.v1.ErrorReason;
import io.varve.storage.Durability;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Covers the initial feature level of a cluster. */
class FirstLevelTest extends ControllerOverLog {

    private static final FeatureRange FIRST = new FeatureRange(1, 1);

    @BeforeEach
    void beginWithoutNodes() {
        image = new World().image();
        voters = Set.of(1, 2, 3);
    }

    private void register(int id, FeatureRange features) {
        registerBetweenTicks(id, features);
        pass(1);
    }

    private void registerBetweenTicks(int id, FeatureRange features) {
        long previous = image.broker(id).map(broker -> broker.epoch()).orElse(0L);
        execute(World.registration(id, "dir" + id, "process" + id + "-" + image.index(), features, previous, false));
    }

    private void createTopic() {
        image = image.plus(new TopicRecord(World.uuid("orders"), "orders", new TreeMap<>(), Durability.FLUSHED));
    }

    @Test
    void shouldBeTheHighestWhenTheLastVoterHasComeThoughThereIsATopic() {
        lead(1);
        register(1, FeatureRange.SUPPORTED);
        register(2, FeatureRange.SUPPORTED);
        createTopic();
        pass(1);
        assertThat(image.featureLevel()).isEqualTo(1);
        register(3, FeatureRange.SUPPORTED);
        assertThat(image.featureLevel()).isEqualTo(FeatureRange.SUPPORTED.max());
    }

    @Test
    void shouldBeTheHighestBeforeTheLastVoterServesClients() {
        voters = Set.of(1);
        lead(1);
        registerBetweenTicks(1, FeatureRange.SUPPORTED);
        heartbeat(1);
        while (image.broker(1).orElseThrow().fenced()) {
            log.remove().run();
        }
        assertThat(image.featureLevel()).isEqualTo(FeatureRange.SUPPORTED.max());
    }

    @Test
    void shouldBeRaisedAgainIfTheCommandWasLost() {
        voters = Set.of(1);
        lead(1);
        registerBetweenTicks(1, FeatureRange.SUPPORTED);
        createTopic();
        core.tick(now);
        log.clear();
        lastSubmitted.failed(MetadataRejection.notApplied(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, "lost"));
        pass(1);
        assertThat(image.featureLevel()).isEqualTo(FeatureRange.SUPPORTED.max());
    }

    @Test
    void shouldStayWhereItIsWhenTheClusterWasWholeBefore() {
        lead(1);
        register(1, FIRST);
        register(2, FIRST);
        createTopic();
        register(3, FIRST);
        for (int id = 1; id <= 3; id++) {
            register(id, FeatureRange.SUPPORTED);
        }
        assertThat(image.brokers().values())
                .allMatch(broker -> broker.features().equals(FeatureRange.SUPPORTED));
        assertThat(image.featureLevel()).isEqualTo(1);
    }
}
