// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.state;

import io.varve.broker.Broker;
import io.varve.broker.security.Caller;
import io.varve.broker.state.AccessState;
import io.varve.broker.state.ConfigState;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.proto.v1.DescribeCertificatesRequest;

/** Offers users, ACLs and configs to backups and links. */
public record StateFeature(FeatureContext node) implements Feature {
    @Override
    public String name() {
        return "cluster state";
    }

    @Override
    public void serve(Broker broker) {
        node.state()
                .add(new ConfigState(
                        broker.image(),
                        broker.admin(),
                        broker.groups(),
                        broker.queues(),
                        node.controller(),
                        node.audit(),
                        node.calls()));
        var request = DescribeCertificatesRequest.getDefaultInstance();
        node.state()
                .add(new AccessState(
                        node::image,
                        node.controller(),
                        node.audit(),
                        node.calls(),
                        () -> broker.admin().security().describeCertificates(Caller.cluster(), request)));
    }
}
