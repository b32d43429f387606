// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static io.varve.kafka.fixture.RecordRequests.fetch;
import static io.varve.kafka.fixture.RecordRequests.fetched;
import static io.varve.kafka.fixture.RecordRequests.listOffset;
import static io.varve.kafka.fixture.RecordRequests.listed;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewTopic;
import io.varve.it.process.RunningNode;
import io.varve.kafka.fixture.TestConnection;
import io.varve.proto.Ports;
import java.io.IOException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A leader hint as a client receives it. {@code LeaderHintsTest} covers every version of Produce and Fetch. */
@Tag("release")
class KafkaLeaderHintsIT {
    private static final int PORT = Ports.run(1);
    private static final String TOPIC = "hinted";

    @RegisterExtension
    static final RunningNode NODE = new RunningNode(files -> files.withKafka(PORT));

    @Test
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldGiveTheLeadersAddressToAConsumerOfAnOlderEpoch() throws IOException {
        NODE.create(NewTopic.of(TOPIC, 1));
        String id = NODE.client().admin().describeTopic(TOPIC).join().topicId();
        FetchRequestData request = fetch("", 0).setMaxWaitMs(100);
        request.topics().get(0).setTopicId(Uuid.fromString(id));
        int epoch;
        try (TestConnection before = new TestConnection(PORT)) {
            epoch = listed(before.ask((short) 7, listOffset(TOPIC, -1))).leaderEpoch();
        }
        request.topics().get(0).partitions().get(0).setCurrentLeaderEpoch(epoch);

        NODE.crash();

        try (TestConnection after = new TestConnection(PORT)) {
            AbstractResponse response;
            do { // until the node leads again
                response = after.ask((short) 16, request);
            } while (!response.errorCounts().containsKey(Errors.FENCED_LEADER_EPOCH)
                    || fetched(response).currentLeader().leaderId() < 0);

            var leader = fetched(response).currentLeader();
            assertThat(leader.leaderEpoch()).isGreaterThan(epoch);
            assertThat(((FetchResponseData) response.data()).nodeEndpoints())
                    .map(node -> node.nodeId() + " at " + node.host() + ":" + node.port())
                    .containsExactly(leader.leaderId() + " at 127.0.0.1:" + PORT);
        }
    }
}
