// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.varve.grpc.security.LoginGrpcService;
import io.varve.node.data.ConsumeGrpcService;
import io.varve.node.data.ProduceGrpcService;
import io.varve.node.data.RecordGrpcService;
import io.varve.node.groups.GroupGrpcService;
import java.util.List;
import java.util.stream.Stream;

/** Every public service, once for all listeners. <i>Thread-safe.</i> */
public record ServiceSet(
        TopicGrpcService topics,
        ConfigGrpcService configs,
        ForOperators operators,
        MetadataGrpcService metadata,
        ProduceGrpcService produce,
        ConsumeGrpcService consume,
        RecordGrpcService records,
        GroupGrpcService groups) {

    /** Those that operators and their tools ask. <i>Thread-safe.</i> */
    public record ForOperators(
            ClusterGrpcService cluster,
            PlacementGrpcService placement,
            QuorumGrpcService quorum,
            SecurityGrpcService security,
            LoginGrpcService logins) {}

    public List<ServerServiceDefinition> definitions() {
        return Stream.<BindableService>of(
                        topics,
                        configs,
                        operators.cluster(),
                        operators.placement(),
                        operators.quorum(),
                        operators.security(),
                        operators.logins(),
                        metadata,
                        produce,
                        consume,
                        records,
                        groups)
                .map(BindableService::bindService)
                .toList();
    }

    /** Ends the streams, which would otherwise go on for ever. */
    public void endStreams() {
        metadata.watchers().close();
        produce.close();
        consume.close();
        groups.close();
    }
}
