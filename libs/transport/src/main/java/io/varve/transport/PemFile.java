// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.varve.proto.ShellWord;
import io.varve.proto.Text;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A file of certificates or a key in PEM. What surrounds the blocks is ignored, whatever its encoding. <i>Immutable.</i> */
final class PemFile {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

    private final Path file;
    private final List<Block> blocks;
    private final byte[] bytes;

    private record Block(String label, String body) {}

    private PemFile(Path file, byte[] bytes) {
        this.file = file;
        this.bytes = bytes;
        this.blocks = new ArrayList<>();
        Matcher found = BLOCK.matcher(new String(bytes, StandardCharsets.ISO_8859_1));
        while (found.find()) {
            blocks.add(new Block(found.group(1), found.group(2).strip()));
        }
    }

    static PemFile read(Path file) throws TlsFileException {
        try {
            return new PemFile(file, Files.readAllBytes(file));
        } catch (NoSuchFileException e) {
            throw new TlsFileException(
                    "the file " + file + " does not exist", "create certificates and keys with varve cert", e);
        } catch (IOException e) {
            throw new TlsFileException(
                    file + " cannot be read: " + e.getMessage(),
                    "make the file readable for the user that runs this process",
                    e);
        }
    }

    Path path() {
        return file;
    }

    boolean hasBytesOf(PemFile other) {
        return Arrays.equals(bytes, other.bytes);
    }

    /** In the order of the file; at least one. */
    List<X509Certificate> certificates() throws TlsFileException {
        requirePem("x509", "-nokeys", ".crt");
        try {
            CertificateFactory factory = CertificateFactory.getInstance("X.509");
            List<X509Certificate> all = new ArrayList<>();
            for (Block block : blocks) {
                if (block.label.endsWith("CERTIFICATE")) {
                    all.add((X509Certificate)
                            factory.generateCertificate(new ByteArrayInputStream(decoded(block.body))));
                }
            }
            if (all.isEmpty()) {
                throw new TlsFileException(
                        file + " contains no certificate", "use a PEM file with the line -----BEGIN CERTIFICATE-----");
            }
            return all;
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new TlsFileException(
                    file + " contains a damaged certificate: " + e.getMessage(), "copy the whole file again", e);
        }
    }

    PrivateKey privateKey() throws TlsFileException {
        requirePem("pkey", "-nocerts -nodes", ".key");
        try {
            for (Block block : blocks) {
                if (block.label.equals("ENCRYPTED PRIVATE KEY") || block.body.contains("4,ENCRYPTED")) {
                    throw new TlsFileException(
                            "the key in " + file + " is protected by a password",
                            "use a decrypted copy in its place: openssl pkey -in " + quoted("") + " -out "
                                    + quoted(".plain"));
                }
                if (block.label.endsWith("PRIVATE KEY")) {
                    return PrivateKeys.of(block.label, decoded(block.body));
                }
            }
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new TlsFileException(
                    file + " contains a key that cannot be used: " + e.getMessage(),
                    "use an RSA or EC key; to see the type of this key, run openssl pkey -in " + quoted("")
                            + " -noout -text",
                    e);
        }
        throw new TlsFileException(
                file + " contains no private key", "use a PEM file with the line -----BEGIN PRIVATE KEY-----");
    }

    /**
     * Refuses a binary file with the command that converts it.
     *
     * @param tool the command of {@code openssl} that converts what the caller needs from DER
     * @param selection the options with which {@code openssl pkcs12} extracts it
     */
    private void requirePem(String tool, String selection, String suffix) throws TlsFileException {
        try {
            if (blocks.isEmpty()) {
                Text.decode(bytes, StandardCharsets.UTF_8);
            }
        } catch (IllegalArgumentException notText) {
            String extract = " " + selection + " -out " + quoted(suffix);
            throw switch (keyStoreType()) {
                case "PKCS12" ->
                    new TlsFileException(
                            file + " is a PKCS#12 key store, and Varve reads PEM",
                            "use a converted copy in its place (an old store needs -legacy too): openssl pkcs12 -in "
                                    + quoted("") + extract);
                case "JKS", "JCEKS" ->
                    new TlsFileException(
                            file + " is a Java key store (JKS), and Varve reads PEM",
                            "convert it through PKCS#12: keytool -importkeystore -srckeystore " + quoted("")
                                    + " -destkeystore " + quoted(".p12")
                                    + " -deststoretype PKCS12 && openssl pkcs12 -in " + quoted(".p12") + extract);
                default ->
                    new TlsFileException(
                            file + " " + notText.getMessage() + ", and Varve reads PEM",
                            "save a PEM file as UTF-8, or use a converted copy of a DER file: openssl " + tool
                                    + " -inform DER -in " + quoted("") + " -out " + quoted(suffix));
            };
        }
    }

    /** Returns an empty text unless the file is a key store. */
    private String keyStoreType() {
        try {
            return KeyStore.getInstance(file.toFile(), (char[]) null).getType();
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            return "";
        }
    }

    /** The file's name with a suffix, as a word for a shell. */
    private String quoted(String suffix) {
        return ShellWord.of(file + suffix);
    }

    private static byte[] decoded(String body) {
        return Base64.getMimeDecoder().decode(body);
    }
}
