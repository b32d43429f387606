// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import io.varve.transport.PeerTls;
import io.varve.transport.TlsFileException;
import java.nio.file.Path;
import java.util.Set;

/** The plaintext peer settings of nodes without certificates. */
public final class InTheClear {
    public static final PeerTls TLS = open();

    private InTheClear() {}

    private static PeerTls open() {
        try {
            return PeerTls.open(PeerTls.Mode.PLAIN, Path.of("no-such-directory"), 1, Set.of());
        } catch (TlsFileException e) {
            throw new IllegalStateException("none are needed", e);
        }
    }
}
