// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchRequestData.ForgottenTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShareRequestParserTest {
    private static final RawTaggedField TAGGED = new RawTaggedField(9, new byte[3]);

    @ParameterizedTest
    @ValueSource(shorts = {1, 2})
    void shouldParseEveryFieldOfAShareFetchThatKafkaWrote(short version) {
        ShareFetchRequestData request = new ShareFetchRequestData()
                .setGroupId("größe")
                .setMemberId(null)
                .setShareSessionEpoch(1)
                .setMaxWaitMs(2)
                .setMinBytes(3)
                .setMaxBytes(4)
                .setMaxRecords(5)
                .setBatchSize(6)
                .setShareAcquireMode((byte) (version == 2 ? 7 : 0))
                .setIsRenewAck(version == 2)
                .setForgottenTopicsData(
                        List.of(new ForgottenTopic().setTopicId(new Uuid(8, 9)).setPartitions(List.of(10, 11))));
        for (int i = 0; i < 2; i++) {
            FetchTopic topic = new FetchTopic().setTopicId(new Uuid(12, i));
            topic.partitions().add(new FetchPartition().setPartitionIndex(13));
            topic.unknownTaggedFields().add(TAGGED);
            request.topics().add(topic);
        }

        assertParsed(request, version);
    }

    @ParameterizedTest
    @ValueSource(shorts = {1, 2})
    void shouldParseEveryFieldOfAShareAcknowledgeThatKafkaWrote(short version) {
        ShareAcknowledgeRequestData request = new ShareAcknowledgeRequestData()
                .setGroupId("group")
                .setMemberId("member")
                .setShareSessionEpoch(1)
                .setIsRenewAck(version == 2);
        request.unknownTaggedFields().add(TAGGED);
        for (int i = 0; i < 2; i++) {
            AcknowledgeTopic topic = new AcknowledgeTopic().setTopicId(new Uuid(2, i));
            topic.partitions().add(new AcknowledgePartition().setPartitionIndex(3));
            request.topics().add(topic);
        }

        assertParsed(request, version);
    }

    /** The text of a message has all its fields but the unknown tagged ones. */
    private static void assertParsed(ApiMessage request, short version) {
        var bytes = MessageUtil.toByteBufferAccessor(request, version);

        var parsed = ShareRequestParser.parse(ApiKeys.forId(request.apiKey()), version, bytes);

        assertThat(parsed.data()).hasToString(request.toString());
        assertThat(bytes.remaining()).isZero();
    }
}
