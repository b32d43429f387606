// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.varve.proto.ShellWord;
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
import java.util.HexFormat;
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

    private static final String SEQUENCE_START = "30([0-7].|80|81..|82....|83......)";
    /** A PFX begins with its version, 3. */
    private static final Pattern PKCS12 = Pattern.compile(SEQUENCE_START + "020103");
    /** An EncryptedPrivateKeyInfo begins with an algorithm of PKCS#5 or PKCS#12. */
    private static final Pattern ENCRYPTED_DER =
            Pattern.compile(SEQUENCE_START + SEQUENCE_START + "06..2a864886f70d01(05|0c)");

    private static final String JKS = "feedfeed";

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
            throw new TlsFileException(
                    "the file " + file + " does not exist", "create certificates and keys with varve cert", e);
        } catch (IOException e) {
            throw new TlsFileException(
                    file + " cannot be read: " + e.getMessage(),
                    "make the file readable for the user that runs this process",
                    e);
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
        refuseKeyStore("-nokeys", ".crt");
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
        refuseKeyStore("-nocerts -nodes", ".key");
        if (blocks.isEmpty() && ENCRYPTED_DER.matcher(startInHex()).lookingAt()) {
            throw encrypted(" -inform DER");
        }
        try {
            for (Block block : blocks) {
                if (block.label.equals("ENCRYPTED PRIVATE KEY") || block.body.contains("4,ENCRYPTED")) {
                    throw encrypted("");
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
                    file + " contains a key that cannot be used: " + e.getMessage(),
                    "use an RSA or EC key; to see the type of this key, run openssl pkey -in " + quoted("")
                            + " -noout -text",
                    e);
        }
        throw new TlsFileException(
                file + " contains no private key", "use a PEM file with the line -----BEGIN PRIVATE KEY-----");
    }

    private TlsFileException encrypted(String options) {
        return new TlsFileException(
                "the key in " + file + " is protected by a password",
                "use a decrypted copy in its place: openssl pkey" + options + " -in " + quoted("") + " -out "
                        + quoted(".plain"));
    }

    /** @param selection the options with which {@code openssl pkcs12} extracts what the caller needs */
    private void refuseKeyStore(String selection, String suffix) throws TlsFileException {
        if (PKCS12.matcher(startInHex()).lookingAt()) {
            throw new TlsFileException(
                    file + " is a PKCS#12 key store, and Varve reads PEM",
                    "use a converted copy in its place (an old store needs -legacy too): openssl pkcs12 -in "
                            + quoted("") + " " + selection + " -out " + quoted(suffix));
        }
        if (startInHex().startsWith(JKS)) {
            throw new TlsFileException(
                    file + " is a Java key store (JKS), and Varve reads PEM",
                    "convert it through PKCS#12: keytool -importkeystore -srckeystore " + quoted("") + " -destkeystore "
                            + quoted(".p12") + " -deststoretype PKCS12 && openssl pkcs12 -in " + quoted(".p12") + " "
                            + selection + " -out " + quoted(suffix));
        }
    }

    private String startInHex() {
        return HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, 24));
    }

    /** The file's name with a suffix, as a word for a shell. */
    private String quoted(String suffix) {
        return ShellWord.of(file + suffix);
    }

    private boolean isDer() {
        return bytes.length > 0 && bytes[0] == SEQUENCE;
    }

    private static byte[] decoded(String body) {
        return Base64.getMimeDecoder().decode(body);
    }
}
