// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestProducer;
import io.varve.broker.fixture.TestRemoteLogs;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupOffset;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GroupLagsTest {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNotCountTheMarkersBeforeTheNextRecord(boolean inTime, @TempDir Path path) {
        try (TestDataPlane node = new TestDataPlane(path)) {
            List<TestProducer> producers = List.of(new TestProducer(node, "first"), new TestProducer(node, "second"));
            producers.forEach(producer -> producer.send(0, 10));
            producers.forEach(producer -> producer.end(true));
            await().until(() -> node.partition(0).lastStableOffset() == 4);

            assertThat(lag(node, 2, inTime)).isZero();
            node.fill(0, 1, 10);
            assertThat(lag(node, 2, inTime)).isOne();
        }
    }

    @Test
    void shouldCountTheLagWhileTheObjectStoreIsDown(@TempDir Path path) { // O9
        TestDataPlane.Setup setup = new TestDataPlane.Setup();
        setup.tiering = TestRemoteLogs.SETTINGS;
        try (TestDataPlane node = new TestDataPlane(path, setup)) {
            node.fill(0, 10, 10);
            TestRemoteLogs.Remote remote = setup.remote.offload(node.partition(0), 8);
            remote.isKnown = false;
            remote.storeError = "the store is down";

            assertThat(lag(node, 3, true)).isEqualTo(7);
        }
    }

    private static long lag(TestDataPlane node, long committed, boolean inTime) {
        GroupDescription group = GroupDescription.newBuilder()
                .addOffsets(
                        GroupOffset.newBuilder().setTopic(TestDataPlane.NAME).setCommitted(committed))
                .build();
        return new GroupLags(node.plane.queries(), System::currentTimeMillis)
                .fill(List.of(group), Caller.DEFAULT_TIMEOUT, inTime)
                .join()
                .get(0)
                .getOffsets(0)
                .getLag();
    }
}
