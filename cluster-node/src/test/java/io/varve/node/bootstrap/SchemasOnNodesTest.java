// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.GetSchemaRequest;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaServiceGrpc;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The schema registry on three nodes in one process. */
@Timeout(180)
@Tag("slow")
class SchemasOnNodesTest {
    @AutoClose
    private final VoterCluster cluster = new VoterCluster();

    @Test
    void shouldServeAnIdOnEveryNodeOnceItIsAcknowledgedAlsoAfterTheLeaderHasStopped(@TempDir Path directory)
            throws Exception {
        cluster.start(directory, 3);
        registerThroughEveryNode(1);

        int leader = cluster.nodes.get(0).describe("_schemas").getPartitions(0).getLeader();
        cluster.nodes.remove(leader - 1).close();

        registerThroughEveryNode(4);
    }

    private void registerThroughEveryNode(int firstId) {
        var registries = cluster.nodes.stream()
                .map(node -> SchemaServiceGrpc.newBlockingStub(node.channel()))
                .toList();
        int id = firstId;
        for (var writer : registries) {
            String text = "{\"type\":\"fixed\",\"name\":\"F\",\"size\":" + id + "}";
            var request = RegisterSchemaRequest.newBuilder()
                    .setSubject("s" + id)
                    .setSchema(Schema.newBuilder().setText(text));
            assertThat(writer.registerSchema(request.build()).getVersion().getId())
                    .isEqualTo(id);
            var byId = GetSchemaRequest.newBuilder().setId(id++).build();
            assertThat(registries)
                    .map(reader -> reader.getSchema(byId).getSchema().getText())
                    .containsOnly(text);
        }
    }
}
