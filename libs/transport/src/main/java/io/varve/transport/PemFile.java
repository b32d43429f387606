// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Certificates and keys as people save them: PEM with anything around it, line ends and encoding of any system, or the bare bytes (DER).
 * *Immutable.*
 */
final class PemFile {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

    /** What a DER file of either kind begins with. */
    private static final byte SEQUENCE = 0x30;

    private final Path file;
    private final List<Block> blocks;
    private final byte[] bytes;

    private record Block(String label, String body) {}

    private PemFile(Path file, byte[] bytes) {
        this.file = file;
        this.bytes = bytes;
        this.blocks = new ArrayList<>();
        Matcher found = BLOCK.matcher(text(bytes));
        while (found.find()) {
            blocks.add(new Block(found.group(1), found.group(2).strip()));
        }
    }

    static PemFile read(Path file) throws TlsFileException {
        try {
            return new PemFile(file, Files.readAllBytes(file));
        } catch (NoSuchFileException e) {
            throw new TlsFileException("there is no file " + file, "varve cert makes certificates and keys", e);
        } catch (IOException e) {
            throw new TlsFileException(
                    file + " cannot be read: " + e.getMessage(), "the user that runs this must be able to read it", e);
        }
    }

    private static String text(byte[] bytes) {
        boolean utf16 = bytes.length > 1 && (bytes[0] & 0xff) + (bytes[1] & 0xff) == 0xff + 0xfe;
        Charset charset = utf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
        return new String(bytes, charset);
    }

    Path path() {
        return file;
    }

    boolean hasBytesOf(PemFile other) {
        return Arrays.equals(bytes, other.bytes);
    }

    /** In the order of the file; at least one. */
    List<X509Certificate> certificates() throws TlsFileException {
        try {
            CertificateFactory factory = CertificateFactory.getInstance("X.509");
            List<X509Certificate> all = new ArrayList<>();
            for (Block block : blocks) {
                if (block.label.endsWith("CERTIFICATE")) {
                    all.add((X509Certificate)
                            factory.generateCertificate(new ByteArrayInputStream(decoded(block.body))));
                }
            }
            if (blocks.isEmpty() && isDer()) {
                all.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(bytes)));
            }
            if (all.isEmpty()) {
                throw new TlsFileException(file + " has no certificate", "it begins with -----BEGIN CERTIFICATE-----");
            }
            return all;
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new TlsFileException(
                    file + " has a certificate that is damaged: " + e.getMessage(), "copy the whole file again", e);
        }
    }

    PrivateKey privateKey() throws TlsFileException {
        try {
            for (Block block : blocks) {
                if (block.label.equals("ENCRYPTED PRIVATE KEY") || block.body.contains("ENCRYPTED")) {
                    throw new TlsFileException(
                            "the key in " + file + " is protected by a password",
                            "openssl pkey -in " + file
                                    + " -out plain.key removes it; let nobody else read the new file");
                }
                if (block.label.endsWith("PRIVATE KEY")) {
                    return PrivateKeys.of(block.label, decoded(block.body));
                }
            }
            if (blocks.isEmpty() && isDer()) {
                return PrivateKeys.of("PRIVATE KEY", bytes);
            }
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new TlsFileException(
                    file + " has a key that cannot be used: " + e.getMessage(),
                    "keys are RSA or EC; openssl pkey -in " + file + " -noout -text shows what it is",
                    e);
        }
        throw new TlsFileException(file + " has no private key", "it has a line -----BEGIN PRIVATE KEY-----");
    }

    private boolean isDer() {
        return bytes.length > 0 && bytes[0] == SEQUENCE;
    }

    private static byte[] decoded(String body) {
        return Base64.getMimeDecoder().decode(body);
    }
}
