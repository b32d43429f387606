// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.internal.ClientSettings;

/** Who a client says it is. <i>Immutable.</i> No text of it shows a password. */
public final class Credentials {

    private final ClientSettings.Login login;

    private Credentials(ClientSettings.Login login) {
        this.login = login;
    }

    /** A user who proves their password without sending it. Over TLS, or within this machine. */
    public static Credentials scram(String user, Secret password) {
        if (user.isEmpty()) {
            throw new IllegalArgumentException("the name of the user is empty");
        }
        return new Credentials(new ClientSettings.Login(user, password::reveal));
    }

    /**
     * Whoever can read the data directory of a node on this machine, by the word in its file {@code owner}. Only that node believes
     * it, and must be the only bootstrap address: for administration, not for records.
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
