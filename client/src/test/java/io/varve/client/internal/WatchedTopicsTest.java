// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.internal.Cluster.TopicListener;
import io.varve.proto.v1.ClusterMetadata;
import io.varve.proto.v1.TopicMetadata;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class WatchedTopicsTest {
    private final Routes routes = new Routes();
    private final WatchedTopics watched = new WatchedTopics(routes);

    private TopicListener userOf(String topic) {
        TopicListener listener = topics -> assertThat(topics).contains(topic);
        watched.addListener(listener);
        watched.add(listener, topic);
        return listener;
    }

    @Test
    void shouldNotifyOnlyTheUsersOfAChangedTopic() {
        TopicListener user = userOf("a");
        userOf("b");

        assertThat(watched.usersOf(Set.of("a", "c"))).isEqualTo(Map.of(user, Set.of("a")));
    }

    @Test
    void shouldBoundTheRoutesOfTopicsThatWereOnlyLookedUp() {
        userOf("t0");
        for (int i = 0; i < 3_000; i++) {
            watched.trimRoutes();
            routes.learn(ClusterMetadata.newBuilder()
                    .addTopics(TopicMetadata.newBuilder().setName("t" + i))
                    .build());
        }

        assertThat(routes.topicCount()).isLessThan(1_010);
        assertThat(routes.topic("t0")).isNotNull();
    }
}
