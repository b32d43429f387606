// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.CommandFailure;
import io.varve.proto.ShellWord;
import io.varve.proto.Text;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;

/** The objects in a PEM file. <i>Immutable.</i> */
record PemInput(Path file, List<Object> objects) {
    static PemInput read(Path file) throws IOException {
        String text;
        try {
            text = Text.decode(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.unusableCertificate(
                    file + " " + e.getMessage(), "save a PEM file as UTF-8, or convert a DER file to PEM with openssl");
        }
        List<Object> objects = new ArrayList<>();
        try (PEMParser parser = new PEMParser(new StringReader(text))) {
            for (Object next = parser.readObject(); next != null; next = parser.readObject()) {
                objects.add(next);
            }
        } catch (IOException | IllegalStateException e) {
            if (objects.isEmpty()) { // Damage behind a usable object does no harm.
                throw new IOException(file + " is damaged: " + e.getMessage(), e);
            }
        }
        return new PemInput(file, objects);
    }

    /** Returns the distinct objects of one kind, in the order of the file. */
    <T> List<T> all(Class<T> kind) {
        return objects.stream()
                .filter(kind::isInstance)
                .map(kind::cast)
                .distinct()
                .toList();
    }

    /** Returns the first private key. Curve parameters or certificates may precede it. */
    PrivateKey privateKey() throws IOException {
        for (Object object : objects) {
            if (object instanceof PEMKeyPair pair) {
                return new JcaPEMKeyConverter().getPrivateKey(pair.getPrivateKeyInfo());
            }
            if (object instanceof PrivateKeyInfo info) {
                return new JcaPEMKeyConverter().getPrivateKey(info);
            }
        }
        boolean encrypted = !all(PKCS8EncryptedPrivateKeyInfo.class).isEmpty()
                || !all(PEMEncryptedKeyPair.class).isEmpty();
        String key = ShellWord.of(file.toString());
        String plain = ShellWord.of(file + ".plain");
        String original = ShellWord.of(file + ".orig");
        throw CommandFailure.unusableCertificate(
                encrypted ? "the key in " + file + " is protected by a password" : file + " has no private key in PEM",
                encrypted || objects.isEmpty()
                        ? "put a plain PEM copy in its place: openssl pkey -in %1$s -out %2$s && mv %1$s %3$s && mv %2$s %1$s"
                                .formatted(key, plain, original)
                        : "replace it with the private key of ca.crt");
    }
}
