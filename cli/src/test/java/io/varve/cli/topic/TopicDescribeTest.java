// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.TopicDescription;
import org.junit.jupiter.api.Test;

class TopicDescribeTest {
    @Test
    void shouldCountBothTiersInTheSizeOfATieredTopic() {
        var topic = TopicDescription.newBuilder().setName("orders").setTiered(true);
        topic.addPartitionsBuilder()
                .setStatus("ok")
                .setSizeBytes(4 << 20)
                .getTiersBuilder()
                .setRemoteSizeBytes(26 << 20)
                .setTotalSizeBytes(27 << 20);
        assertThat(TopicDescribe.render(topic.build(), false))
                .contains("   SIZE 27.0MiB   LOCAL SIZE 4.0MiB   REMOTE SIZE 26.0MiB", "27.0MiB  ok");

        topic.addPartitionsBuilder().setPartition(1).setStatus("offline");
        assertThat(TopicDescribe.render(topic.build(), false)).contains("   SIZE unknown   LOCAL SIZE 4.0MiB");
    }
}
