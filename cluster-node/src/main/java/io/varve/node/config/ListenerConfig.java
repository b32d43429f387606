// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.broker.listener.ListenerPolicy;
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
 * @param mustLogIn whether callers have to say who they are
 * @param tlsDirectory of a certificate of its own; null for the node's
 */
public record ListenerConfig(
        String name,
        Protocol protocol,
        HostPort bind,
        HostPort advertised,
        boolean optional,
        boolean tls,
        boolean mustLogIn,
        @Nullable Path tlsDirectory) {

    /** What clients speak there. */
    public enum Protocol {
        GRPC,
        KAFKA;

        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public ListenerConfig(String name, HostPort bind, HostPort advertised) {
        this(name, Protocol.GRPC, bind, advertised, false, false, false, null);
    }

    /** The same with other addresses. */
    public ListenerConfig at(HostPort otherBind, HostPort otherAdvertised) {
        return new ListenerConfig(name, protocol, otherBind, otherAdvertised, optional, tls, mustLogIn, tlsDirectory);
    }

    public ListenerPolicy policy() {
        return new ListenerPolicy(name, tls, mustLogIn);
    }
}
