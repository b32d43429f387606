// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeProtectionResponse;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProtectionCommandTest {
    @Test
    void shouldFailOrWaitUntilTheProtectionIsComplete() throws Exception {
        try (var node = new ScriptedNode(ClusterServiceGrpc.getServiceDescriptor())) {
            var environment = Map.of("VARVE_BOOTSTRAP", node.address());
            var gap = DescribeProtectionResponse.newBuilder();
            gap.addCopiesBuilder()
                    .setName("backup")
                    .setRestorePointAgeMs(7000)
                    .addProblemsBuilder()
                    .setReason("QUEUE_PARTIAL")
                    .setMessage("group \033[2J");
            node.respond(gap, gap, DescribeProtectionResponse.newBuilder().setComplete(true));

            CommandRun once = CommandRun.with(environment, "cluster", "protection");
            assertThat(once.out())
                    .containsPattern("backup +7.* ago +- +- +1")
                    .contains("QUEUE_PARTIAL")
                    .doesNotContain("\033");
            assertThat(once.exitCode()).isEqualTo(ExitStatus.UNHEALTHY.code());
            assertThat(CommandRun.with(environment, "cluster", "protection", "--watch=1ms", "--exit-when-protected")
                            .exitCode())
                    .isZero();
        }
    }
}
