// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.grpc.BindableService;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.config.NodeConfig;

/** The steps on which the later steps depend. Their accessors work once they have started. */
record CoreSteps(
        NodeConfig config,
        ThreadsStep threads,
        DataDirectoryStep data,
        PeerListenerStep peers,
        MetadataStep metadata,
        ControllerStep controller,
        RegistrationStep registration,
        AccessStep access) {

    int nodeId() {
        return config.identity().id();
    }

    /** Returns the newest metadata of this node. */
    MetadataImage image() {
        return metadata.source().image();
    }

    /** Serves a service on the peer port. */
    void serve(BindableService service) {
        peers.listener().add(service);
    }
}
