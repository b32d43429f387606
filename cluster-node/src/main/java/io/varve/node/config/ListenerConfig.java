// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.broker.listener.ListenerPolicy;
import io.varve.transport.TrustedProxies;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One way in for clients. A metadata answer names the advertised address of the listener that the question came in on.
 * <i>Immutable.</i>
 *
 * @param name unique among the node's listeners, the same on every node
 * @param bind where the node listens
 * @param advertised what clients are told; port 0 stands for the port bound
 * @param optional whether the node does without it when the port is taken
 * @param tls whether it wants TLS, and nothing else
 * @param tlsDirectory of a certificate of its own; null for the node's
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

    /** What clients speak there. */
    public enum Protocol {
        GRPC,
        KAFKA,
        MQTT,
        MQTT_WS,
        SCHEMA_REGISTRY;

        public String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        /** Whether clients are sent from node to node by address. The others are served by any node that they reach. */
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

    public ListenerConfig(String name, HostPort bind, HostPort advertised) {
        this(
                name,
                Protocol.GRPC,
                bind,
                advertised,
                false,
                false,
                new Admission(false, null, false, TrustedProxies.NONE),
                null);
    }

    /** The same with other addresses. */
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
