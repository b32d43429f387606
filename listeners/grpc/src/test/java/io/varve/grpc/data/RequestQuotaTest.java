// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.RecordServiceGrpc;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RequestQuotaTest extends DataServerFixture {

    private void setQuota(String percentage) {
        server.node.image.plus(new EntityConfigRecord(
                EntityType.CLIENT_QUOTA, "users/*/clients/", new TreeMap<>(Map.of("request_percentage", percentage))));
    }

    @Test
    void shouldRefuseACallThatIsStillInDebtAfterItsWaitUntilTheQuotaIsRaised() {
        start();
        var stub = RecordServiceGrpc.newBlockingStub(server.channel);
        ReadRequest read = ReadRequest.newBuilder().setTopic(TestDataPlane.NAME).build();
        setQuota("0.000001");

        assertThat(stub.read(read).getRecordsList()).isEmpty();
        assertThatThrownBy(() -> stub.read(read)).hasMessageContaining("has exceeded its quota request_percentage");
        setQuota("1000");
        assertThat(stub.read(read).getRecordsList()).isEmpty();
    }
}
