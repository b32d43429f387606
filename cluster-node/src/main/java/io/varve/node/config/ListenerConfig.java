// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.broker.listener.ListenerPolicy;
import io.varve.transport.TrustedProxies;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A client listener. A metadata response contains the advertised addresses of the listener that received the request. <i>Immutable.</i>
 *
 * @param name unique among the node's listeners, and the same on every node
 * @param advertised the address that clients connect to; port 0 stands for the bound port
 * @param optional whether the node starts without the listener if its address cannot be bound
 * @param tls whether the listener accepts only TLS
 * @param tlsDirectory the directory of the listener's own certificate; null to use the node's
 */
public record ListenerConfig(
        String name,
        Protocol protocol,
        HostPort bind,
        HostPort advertised,
        boolean optional,
        boolean tls,
        Admission admission,
        @Nullable Path tlsDirectory) {

    /** The wire protocol of a listener. */
    public enum Protocol {
        GRPC,
        KAFKA,
        MQTT,
        MQTT_WS,
        SCHEMA_REGISTRY,
        HTTP;

        public String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        /** Returns whether clients are directed to nodes by their advertised addresses. With the other protocols, any node serves a client. */
        public boolean isAdvertised() {
            return this == GRPC || this == KAFKA;
        }
    }

    /**
     * Which clients a listener admits.
     *
     * @param mustLogIn whether clients must authenticate
     * @param connectionsPerAddress the listener's own limit, 0 for none; null if it shares the node's limit
     * @param takesPlainPasswords whether passwords are accepted without TLS from other machines
     * @param proxies the load balancers that name their clients with the PROXY protocol
     */
    public record Admission(
            boolean mustLogIn,
            @Nullable Integer connectionsPerAddress,
            boolean takesPlainPasswords,
            TrustedProxies proxies) {}

    /** Returns a copy with other addresses. */
    public ListenerConfig at(HostPort otherBind, HostPort otherAdvertised) {
        return new ListenerConfig(name, protocol, otherBind, otherAdvertised, optional, tls, admission, tlsDirectory);
    }

    public boolean mustLogIn() {
        return admission.mustLogIn();
    }

    public ListenerPolicy policy() {
        return new ListenerPolicy(name, tls, mustLogIn(), admission.takesPlainPasswords());
    }
}
