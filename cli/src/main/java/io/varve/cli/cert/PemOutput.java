// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.PrivateKey;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.util.io.pem.PemObject;

/** Writes keys and certificates in PEM, and never overwrites a file. Stateless. */
final class PemOutput {
    private PemOutput() {}

    /** Writes a key that only the file's owner can read. */
    static void secret(Path file, PrivateKey key) throws IOException {
        write(file, "rw-------", new PemObject("PRIVATE KEY", key.getEncoded()));
    }

    static void open(Path file, Object content) throws IOException {
        write(file, "rw-r--r--", content);
    }

    private static void write(Path file, String permissions, Object content) throws IOException {
        Files.createDirectories(file.toAbsolutePath().getParent());
        Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions)));
        try (Writer out = Files.newBufferedWriter(file, StandardOpenOption.WRITE);
                JcaPEMWriter pem = new JcaPEMWriter(out)) {
            pem.writeObject(content);
        }
    }

    static CommandFailure failure(Path directory, IOException e) {
        return e instanceof FileAlreadyExistsException exists
                ? new CommandFailure(
                        ExitStatus.CONFLICT,
                        "FILE_EXISTS",
                        exists.getFile() + " already exists, and may be in use",
                        "move it away, or choose another --dir")
                : CommandFailure.ioError(directory + " cannot be written: " + e.getMessage(), "");
    }
}
