// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.kafka.fixture.RecordRequests.produce;
import static io.varve.kafka.fixture.RecordRequests.produced;
import static io.varve.kafka.fixture.RecordRequests.sequenced;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.kafka.fixture.TestConnection;
import io.varve.kafka.fixture.TestDataListener;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.replication.producer.InternalProducers;
import io.varve.replication.producer.ProducerMemory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class EvictedProducersTest {
    private static final Duration MIN_IDLE = Duration.ofHours(1);
    private static final int LEGACY = 7;
    private static final int CURRENT = 11;

    private final StateMemory pool = new StateMemory(4 << 10);
    private final ProducerMemory memory = ProducerMemory.of(pool, MIN_IDLE);
    private TestDataListener listener;
    private TestConnection client;

    @BeforeEach
    void start(@TempDir Path path) throws IOException {
        TestDataPlane.Setup setup = new TestDataPlane.Setup();
        setup.producerMemory = memory;
        listener = new TestDataListener(path, setup);
        client = listener.connect();
    }

    @AfterEach
    void stop() throws IOException {
        listener.close();
        assertThat(pool.usedBytes())
                .as("charged after the partitions were closed")
                .isZero();
    }

    @Test
    void shouldRefuseOnlyNewProducersAndStillRecognizeRetriesWhenNoneIsIdle() throws IOException {
        long refused = fill();

        PartitionProduceResponse refusal = send(CURRENT, refused, 0);
        assertThat(Errors.forCode(refusal.errorCode())).isEqualTo(Errors.REQUEST_TIMED_OUT);
        assertThat(refusal.errorMessage()).contains("memory for producers is full", "VARVE_MEMORY");
        assertThat(error(CURRENT, refused, 1)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(send(CURRENT, 0, 0).baseOffset()).isZero();
        assertThat(send(CURRENT, 0, 1).baseOffset()).isEqualTo(refused);
    }

    @Test
    void shouldLetAnEvictedProducerContinueButMakeANewOneBeginAtZero() throws IOException {
        long unseen = fill() + 1;
        memory.tick(System.currentTimeMillis() + 2 * MIN_IDLE.toMillis());
        assertThat(pool.admit(StateShare.GROUPS, pool.limitBytes())).isFalse();
        assertThat(memory.evictedIdle()).isGreaterThan(2);

        assertThat(error(LEGACY, 0, 1)).isEqualTo(Errors.NONE);
        assertThat(error(CURRENT, 1, 1)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(error(CURRENT, 1, 1)).isEqualTo(Errors.NONE);
        assertThat(error(LEGACY, unseen, 1)).isEqualTo(Errors.UNKNOWN_PRODUCER_ID);
    }

    @Test
    void shouldRefuseAClientThatUsesAnIdOfTheCluster() throws IOException {
        assertThat(error(CURRENT, InternalProducers.idFor(1), 0)).isEqualTo(Errors.INVALID_RECORD);
    }

    /** Returns the first producer that was refused. */
    private long fill() throws IOException {
        long producer = 0;
        while (error(CURRENT, producer, 0) == Errors.NONE) {
            producer++;
        }
        return producer;
    }

    private Errors error(int version, long producer, int sequence) throws IOException {
        return Errors.forCode(send(version, producer, sequence).errorCode());
    }

    private PartitionProduceResponse send(int version, long producer, int sequence) throws IOException {
        return produced(client.ask((short) version, produce(NAME, sequenced(producer, sequence))));
    }
}
