// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.internal.v1.LinkResponse.Status;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** M13: node 2 has lost its shard without learning it, and still reaches the other nodes. */
class StaleShardTest {
    private final TestCluster cluster = new TestCluster(1);

    @Test
    void shouldKeepTheSuccessorsFiltersWhileTheReplacedLeaderReads() {
        Set<Status> responses = EnumSet.noneOf(Status.class);
        cluster.loses = message -> {
            responses.add(message.getResponse().getStatus());
            return false;
        };
        expectDeliveries("t");
        responses.clear();
        device("later", 1).publish(TestDevice.message("t", "last", 1));
        cluster.run(3000);
        assertThat(responses).doesNotContain(Status.STATUS_UNREGISTERED);
    }

    @Test
    void shouldGiveNoSharedMessageToTheReplacedLeader() {
        expectDeliveries(TestCluster.keyOf("$share/g/t", 1, TestCluster.NODES));
    }

    private void expectDeliveries(String filter) {
        TestDevice subscriber = device("subscriber", 2).subscribe(filter, 0);
        TestDevice publisher = device("publisher", 1);
        cluster.run(500);
        cluster.staleNode = 2;
        cluster.moveLeaders(2);
        cluster.run(500);

        List<String> payloads =
                IntStream.range(0, 40).mapToObj(Integer::toString).toList();
        for (String payload : payloads) {
            publisher.publish(TestDevice.message(filter.replace("$share/g/", ""), payload, 1));
            cluster.run(100);
            assertThat(subscriber.payloads()).endsWith(payload);
        }
        assertThat(subscriber.payloads()).isEqualTo(payloads);
    }

    private TestDevice device(String name, int shard) {
        return new TestDevice(cluster, TestCluster.keyOf(name, shard, TestCluster.NODES)).connectTo(1);
    }
}
