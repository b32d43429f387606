// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.internal.ClientSettings;

/**
 * The credentials with which a client authenticates. {@link #toString} never reveals the password. <i>Immutable.</i>
 */
public final class Credentials {

    private final ClientSettings.Login login;

    private Credentials(ClientSettings.Login login) {
        this.login = login;
    }

    /**
     * Returns credentials for SCRAM authentication, which does not send the password to the node. The client must use
     * TLS unless the nodes are on the loopback interface.
     *
     * @throws IllegalArgumentException if the user name is empty
     */
    public static Credentials scram(String user, Secret password) {
        if (user.isEmpty()) {
            throw new IllegalArgumentException("the user name is empty");
        }
        return new Credentials(new ClientSettings.Login(user, password::reveal));
    }

    /**
     * Returns credentials for the owner of a local node. The token is the content of the file {@code owner} in the
     * node's storage directory, so it proves that the caller can read that directory. Only that node accepts the token,
     * and it must be the only bootstrap address. The client reaches other nodes with temporary tokens that it gets from
     * that node, until the node restarts. Use these credentials for an operator's tools, not for applications.
     */
    public static Credentials owner(String token) {
        return new Credentials(new ClientSettings.Login("", () -> token));
    }

    ClientSettings.Login login() {
        return login;
    }

    @Override
    public String toString() {
        return login.isOwner() ? "the owner of a node" : login.user();
    }
}
