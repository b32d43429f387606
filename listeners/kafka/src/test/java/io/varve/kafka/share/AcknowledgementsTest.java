// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.kafka.share.Acknowledgements.Batch;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ErrorReason;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class AcknowledgementsTest {
    private static Batch batch(long first, long last, int... types) {
        return new Batch(
                first, last, Arrays.stream(types).mapToObj(type -> (byte) type).toList());
    }

    @Test
    void shouldJoinNeighboursWithTheSameActionAndTreatAGapAsDone() {
        List<Batch> batches = List.of(batch(0, 5, 1, 0, 2, 2, 3, 4), batch(10, 1_000_000, 1));

        assertThat(new Acknowledgements(true).decode(batches))
                .map(ack -> ack.firstOffset() + ".." + ack.lastOffset() + " " + ack.action())
                .containsExactly("0..1 ACCEPT", "2..3 RELEASE", "4..4 REJECT", "5..5 RENEW", "10..1000000 ACCEPT");
    }

    static Stream<List<Batch>> malformed() {
        return Stream.of(
                List.of(batch(2, 1, 1)),
                List.of(batch(-1, 1, 1)),
                List.of(batch(0, Long.MAX_VALUE, 1)),
                List.of(batch(3, 4, 1), batch(0, 1, 1)),
                List.of(batch(0, 2, 1), batch(2, 3, 1)),
                List.of(batch(0, 2)),
                List.of(batch(0, 2, 1, 1)),
                List.of(batch(0, 0, 1, 1)),
                List.of(batch(0, 1, 1, 5)),
                List.of(batch(0, 0, -1)),
                List.of(batch(0, 0, 4)));
    }

    @ParameterizedTest
    @MethodSource("malformed")
    void shouldRefuseMalformedBatches(List<Batch> batches) {
        assertThatThrownBy(() -> new Acknowledgements(false).decode(batches))
                .isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void shouldBoundTheRangesOfAllPartitionsOfARequest() {
        int count = Acknowledgements.RUNS_MAX;
        Acknowledgements request = new Acknowledgements(false);
        int[] alternating = IntStream.range(0, count).map(i -> 1 + i % 2).toArray();

        assertThat(request.decode(List.of(batch(0, count - 1, alternating)))).hasSize(count);
        assertThatThrownBy(() -> request.decode(List.of(batch(0, 0, 1)))).hasMessageContaining("max.poll.records");
    }

    @Test
    void shouldGiveAFetchOnlyErrorsThatTheJavaClientKnows() {
        EnumSet<Errors> given = EnumSet.noneOf(Errors.class);
        for (ErrorReason reason :
                EnumSet.complementOf(EnumSet.of(ErrorReason.UNRECOGNIZED, ErrorReason.ERROR_REASON_UNSPECIFIED))) {
            given.add(PartitionResult.ofFetch(ErrorReasons.error(reason, "why")).error());
        }

        assertThat(given)
                .containsOnly(
                        Errors.NONE,
                        Errors.NOT_LEADER_OR_FOLLOWER,
                        Errors.UNKNOWN_TOPIC_OR_PARTITION,
                        Errors.UNKNOWN_TOPIC_ID,
                        Errors.TOPIC_AUTHORIZATION_FAILED,
                        Errors.KAFKA_STORAGE_ERROR,
                        Errors.UNKNOWN_SERVER_ERROR);
        assertThat(PartitionResult.ofFetch(ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_COORDINATOR, "why")))
                .isEqualTo(PartitionResult.OK);
    }
}
