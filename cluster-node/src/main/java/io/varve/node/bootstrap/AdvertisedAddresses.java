// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.image.Endpoint;
import io.varve.node.config.HostPort;
import io.varve.node.peer.PeerListener;
import java.util.ArrayList;
import java.util.List;

/** The addresses at which clients and other nodes reach this node. */
record AdvertisedAddresses(AddressesStep addresses, PeerListenerStep peers) {

    /** Returns the endpoints to register with the controller. The ports must have been chosen. */
    List<Endpoint> endpoints() {
        List<Endpoint> endpoints = new ArrayList<>();
        addresses.listeners().stream()
                .filter(listener -> listener.protocol().isAdvertised())
                .forEach(listener -> endpoints.add(endpoint(listener.name(), listener.advertised())));
        endpoints.add(endpoint(PeerListener.ENDPOINT, peers.advertised()));
        return endpoints;
    }

    private static Endpoint endpoint(String name, HostPort address) {
        return new Endpoint(name, address.host(), address.port());
    }
}
