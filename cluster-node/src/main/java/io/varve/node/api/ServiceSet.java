// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.varve.grpc.data.DataServices;
import io.varve.grpc.security.LoginGrpcService;
import io.varve.node.groups.GroupGrpcService;
import java.util.List;
import java.util.stream.Stream;

/** Every public service, once for all listeners. <i>Thread-safe.</i> */
public record ServiceSet(
        TopicGrpcService topics,
        ConfigGrpcService configs,
        ForOperators operators,
        MetadataGrpcService metadata,
        DataServices data,
        GroupGrpcService groups) {

    /** Those that operators and their tools ask. <i>Thread-safe.</i> */
    public record ForOperators(
            ClusterGrpcService cluster,
            PlacementGrpcService placement,
            QuorumGrpcService quorum,
            SecurityGrpcService security,
            LoginGrpcService logins) {}

    public List<ServerServiceDefinition> definitions() {
        return Stream.concat(
                        Stream.<BindableService>of(
                                        topics,
                                        configs,
                                        operators.cluster(),
                                        operators.placement(),
                                        operators.quorum(),
                                        operators.security(),
                                        operators.logins(),
                                        metadata,
                                        groups)
                                .map(BindableService::bindService),
                        data.definitions().stream())
                .toList();
    }

    /** Ends the streams, which would otherwise go on for ever. */
    public void endStreams() {
        metadata.watchers().close();
        data.close();
        groups.close();
    }
}
