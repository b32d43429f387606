// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;

class ThrottlingTest {

    @Test
    void shouldReportTheThrottleTimeInTheLatestVersionOfEveryResponseThatHasOne() {
        for (ApiKeys key : ApiKeys.clientApis()) {
            ApiMessage response = key.messageType.newResponse();

            Throttling.report(response, key, key.latestVersion(), 7);
            Throttling.report(response, key, key.latestVersion(), 3);

            assertThat(response.toString()).as(key.name).doesNotContainPattern("throttleTimeMs=[03]");
        }
    }
}
