// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.HostPort;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/** Resolves and checks bind addresses, and reports their problems as a {@link StartFailure}. */
final class Addresses {

    private Addresses() {}

    static InetSocketAddress resolve(String setting, HostPort address) throws StartFailure {
        InetSocketAddress resolved = address.resolve();
        if (resolved.isUnresolved()) {
            throw new StartFailure(
                    Reason.ADDRESS_UNUSABLE,
                    "%s: the host %s is unknown".formatted(setting, address.host()),
                    "set " + setting + " to an address of this machine");
        }
        return resolved;
    }

    /**
     * Fails if the address cannot be bound now. The components that bind it later would report the problem late and inconsistently.
     *
     * @return the address, with a free port in place of port 0
     */
    static HostPort requireFree(String setting, HostPort address) throws StartFailure {
        InetSocketAddress resolved = resolve(setting, address);
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(resolved);
            return address.withPort(probe.getLocalPort());
        } catch (IOException e) {
            throw failure(setting, address, e);
        }
    }

    /** Returns the system's localized message for an address in use. Only the message distinguishes this from other bind failures. */
    private static String inUseMessage() {
        try (ServerSocket first = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                ServerSocket second = new ServerSocket()) {
            second.bind(first.getLocalSocketAddress());
        } catch (IOException e) {
            if (e instanceof BindException && e.getMessage() != null) {
                return e.getMessage();
            }
        }
        return "in use";
    }

    static StartFailure failure(String setting, HostPort address, IOException cause) {
        String message = String.valueOf(cause.getMessage());
        if (message.contains(inUseMessage())) {
            return new StartFailure(
                    Reason.ADDRESS_IN_USE,
                    "%s: the address %s is in use by another process".formatted(setting, address),
                    "stop that process (find it with: ss -ltnp 'sport = :%d'), or set another port in %s"
                            .formatted(address.port(), setting),
                    cause);
        }
        return new StartFailure(
                Reason.ADDRESS_UNUSABLE,
                "%s: cannot listen on %s: %s".formatted(setting, address, message),
                "set " + setting + " to an address of this machine and a port that this user may open",
                cause);
    }
}
