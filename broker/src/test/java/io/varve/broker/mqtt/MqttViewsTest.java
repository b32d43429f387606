// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestImage;
import io.varve.metadata.image.MetadataRecord.MqttRouteRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemovedRecord;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.PartitionImage;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.link.MqttView.Leader;
import io.varve.mqttcoordinator.route.Route;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MqttViewsTest {
    private static final UUID TOPIC = TestImage.topicId("t");
    private static final List<Integer> NODES = List.of(1, 2);

    private final TestImage image = new TestImage()
            .nodes(1, 2)
            .topic(MqttNode.STATE_TOPIC)
            .partition(MqttNode.STATE_TOPIC, 2, NODES, NODES)
            .topic("t")
            .partition("t", PartitionImage.NO_LEADER, NODES, List.of())
            .plus(new MqttRouteRecord(0, new MqttRoute("dev/{key}", TOPIC, "t", MqttRoute.Direction.OUT, List.of(9L))));
    private final MqttView view = MqttViews.of(image.get());

    @Test
    void shouldTranslateRoutesAndLeaders() {
        assertThat(view.shards()).containsExactly(new Leader(2, 3));
        assertThat(view.topics()).isEqualTo(Map.of(TOPIC, List.of(new Leader(-1, 3))));
        assertThat(view.routes().list()).containsExactly(new Route("dev/{key}", TOPIC, false, true, List.of(9L)));
    }

    @Test
    void shouldChangeOnlyWithWhatConcernsMqtt() {
        assertThat(MqttViews.of(new TestImage().get())).isEqualTo(MqttView.EMPTY);
        assertThat(MqttViews.of(image.topic("other").get())).isEqualTo(view);
        assertThat(MqttViews.of(image.partition("t", 1, NODES, NODES).get())).isNotEqualTo(view);
    }

    @Test
    void shouldKeepTheRouteOfADeletedTopic() {
        MqttView after = MqttViews.of(image.plus(new TopicRemovedRecord(TOPIC)).get());

        assertThat(after.routes()).isEqualTo(view.routes());
        assertThat(after.topics()).isEmpty();
    }
}
