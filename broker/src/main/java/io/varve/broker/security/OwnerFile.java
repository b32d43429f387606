// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A login for a local user who can read the data directory, and therefore all records anyway. The file has the node's local address and a
 * token that is valid until the process ends. Operators use it to create the first administrator, and after locking themselves out.
 */
public final class OwnerFile {

    /** In the data directory. */
    public static final String NAME = "owner";

    private final String token;

    private OwnerFile(String token) {
        this.token = token;
    }

    /** Creates a new random token. */
    public static OwnerFile draw() {
        return new OwnerFile(HexFormat.of().formatHex(Secrets.draw().bytes()));
    }

    /**
     * Replaces the file of the previous process.
     *
     * @param address of a listener that speaks gRPC, as this machine reaches it
     * @param authorities the CAs of its certificate; null for a listener without TLS
     */
    public void write(Path directory, String address, @Nullable Path authorities) throws IOException {
        Path next = directory.resolve(NAME + ".new");
        Files.deleteIfExists(next);
        Files.createFile(next, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.write(
                next,
                List.of(
                        "address=" + address,
                        "authorities=" + (authorities == null ? "" : authorities),
                        "token=" + token));
        Files.move(next, directory.resolve(NAME), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    boolean isToken(String given) {
        return MessageDigest.isEqual(token.getBytes(StandardCharsets.UTF_8), given.getBytes(StandardCharsets.UTF_8));
    }
}
