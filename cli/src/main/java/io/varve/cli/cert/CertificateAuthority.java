// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.bc.BcX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;

/** Signs the certificates of one cluster's nodes and clients. <i>Immutable.</i> */
public final class CertificateAuthority {
    static final String DIRECTORY = "certs";
    public static final String CERTIFICATE = "ca.crt";
    static final String KEY = "ca.key";

    private static final Duration CA_VALIDITY = Duration.ofDays(3650);
    private static final Duration ISSUED_VALIDITY = Duration.ofDays(365);

    /** Certificates are backdated by this much to allow for clock skew. */
    private static final Duration CLOCK_SKEW = Duration.ofHours(1);

    private final X509CertificateHolder certificate;
    private final PrivateKey key;

    private CertificateAuthority(X509CertificateHolder certificate, PrivateKey key) {

        this.certificate = certificate;
        this.key = key;
    }

    public static void create(Path directory) {
        try {
            KeyPair pair = pair();
            byte[] mark = new byte[4];
            new SecureRandom().nextBytes(mark);
            // The random suffix distinguishes the CAs of different clusters in error messages.
            X500Name name = name("Varve CA " + HexFormat.of().formatHex(mark));
            X509v3CertificateBuilder builder = builder(name, CA_VALIDITY, name, pair.getPublic());
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(0));
            builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            SubjectKeyIdentifier own = keyIdentifier(pair.getPublic());
            addKeyIdentifiers(builder, own, own);
            PemOutput.secret(directory.resolve(KEY), pair.getPrivate());
            PemOutput.open(directory.resolve(CERTIFICATE), builder.build(signer(pair.getPrivate())));
        } catch (IOException e) {
            throw PemOutput.failure(directory, e);
        }
    }

    public static CertificateAuthority open(Path directory) {
        try {
            List<X509CertificateHolder> certificates =
                    PemInput.read(directory.resolve(CERTIFICATE)).all(X509CertificateHolder.class);
            PrivateKey key = PemInput.read(directory.resolve(KEY)).privateKey();
            // While a CA is replaced, ca.crt holds the old certificate and the new one.
            for (X509CertificateHolder certificate : certificates) {
                if (isKeyOf(certificate, key)) {
                    return new CertificateAuthority(certificate, key);
                }
            }
            throw new IOException(CERTIFICATE + " has no certificate in PEM that belongs to " + KEY);
        } catch (NoSuchFileException e) {
            throw new CommandFailure(
                    ExitStatus.NOT_FOUND,
                    "NO_AUTHORITY",
                    "the file " + e.getFile() + " does not exist",
                    "create the CA with varve cert ca");
        } catch (IOException e) {
            throw CommandFailure.unusableCertificate(
                    "the CA in " + directory + " cannot be used: " + e.getMessage(),
                    "ca.crt and ca.key must be the certificate and the key of one CA, both in PEM");
        }
    }

    private static boolean isKeyOf(X509CertificateHolder certificate, PrivateKey key) throws IOException {
        PublicKey claimed = new JcaPEMKeyConverter().getPublicKey(certificate.getSubjectPublicKeyInfo());
        try {
            return new JcaPKCS10CertificationRequestBuilder(certificate.getSubject(), claimed)
                    .build(signer(key))
                    .isSignatureValid(new JcaContentVerifierProviderBuilder().build(claimed));
        } catch (OperatorCreationException | PKCSException otherAlgorithm) {
            return false;
        }
    }

    /** Writes tls.key, tls.crt and ca.crt; returns the serial number. */
    public String issue(Subject subject, Path outputDirectory) {
        try {
            KeyPair pair = pair();
            PemOutput.secret(outputDirectory.resolve("tls.key"), pair.getPrivate());
            return sign(subject, pair.getPublic(), outputDirectory);
        } catch (IOException e) {
            throw PemOutput.failure(outputDirectory, e);
        }
    }

    /** Signs an existing public key, writes tls.crt and ca.crt, and returns the serial number. */
    String sign(Subject subject, PublicKey publicKey, Path outputDirectory) {
        try {
            X509v3CertificateBuilder builder =
                    builder(certificate.getSubject(), ISSUED_VALIDITY, name(subject.name()), publicKey);
            Extensions extensions = subject.extensions();
            for (var id : extensions.getExtensionOIDs()) {
                builder.addExtension(extensions.getExtension(id));
            }
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
            addKeyIdentifiers(builder, keyIdentifier(publicKey), ownKeyIdentifier());
            X509CertificateHolder issued = builder.build(signer(key));
            PemOutput.open(outputDirectory.resolve("tls.crt"), issued);
            PemOutput.open(outputDirectory.resolve(CERTIFICATE), certificate);
            return issued.getSerialNumber().toString(16);
        } catch (IOException e) {
            throw PemOutput.failure(outputDirectory, e);
        }
    }

    /** Returns the CA's expiry if that precedes the expiry of a certificate that it signs now. */
    Optional<Instant> earlyExpiry() {
        return Optional.of(certificate.getNotAfter().toInstant())
                .filter(end -> end.isBefore(Instant.now().plus(ISSUED_VALIDITY)));
    }

    /** Returns whether strict verifiers accept this CA. The CAs of earlier releases lack the identifier. */
    boolean hasKeyIdentifier() {
        return certificate.getExtension(Extension.subjectKeyIdentifier) != null;
    }

    /** Returns the CA's own value if it has one, since verifiers compare the two and other tools compute it differently. */
    private SubjectKeyIdentifier ownKeyIdentifier() {
        return hasKeyIdentifier()
                ? SubjectKeyIdentifier.fromExtensions(certificate.getExtensions())
                : new BcX509ExtensionUtils().createSubjectKeyIdentifier(certificate.getSubjectPublicKeyInfo());
    }

    private static SubjectKeyIdentifier keyIdentifier(PublicKey key) {
        return new BcX509ExtensionUtils()
                .createSubjectKeyIdentifier(SubjectPublicKeyInfo.getInstance(key.getEncoded()));
    }

    /** RFC 5280 requires both, and {@code openssl verify -x509_strict} and Python 3.13 enforce it. */
    private static void addKeyIdentifiers(
            X509v3CertificateBuilder builder, SubjectKeyIdentifier subject, SubjectKeyIdentifier issuer)
            throws IOException {
        builder.addExtension(Extension.subjectKeyIdentifier, false, subject);
        builder.addExtension(
                Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(issuer.getKeyIdentifier()));
    }

    /** Writes tls.key and a certificate signing request, and returns the request's path. */
    static Path request(Subject subject, Path outputDirectory) {
        try {
            KeyPair pair = pair();
            Path file = outputDirectory.resolve("tls.csr");
            PemOutput.secret(outputDirectory.resolve("tls.key"), pair.getPrivate());
            PemOutput.open(
                    file,
                    new JcaPKCS10CertificationRequestBuilder(name(subject.name()), pair.getPublic())
                            .addAttribute(PKCSObjectIdentifiers.pkcs_9_at_extensionRequest, subject.extensions())
                            .build(signer(pair.getPrivate())));
            return file;
        } catch (IOException e) {
            throw PemOutput.failure(outputDirectory, e);
        }
    }

    private static KeyPair pair() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime does not support the P-256 curve", e);
        }
    }

    private static X500Name name(String text) {
        return new X500NameBuilder(BCStyle.INSTANCE).addRDN(BCStyle.CN, text).build();
    }

    private static X509v3CertificateBuilder builder(
            X500Name issuer, Duration validity, X500Name subject, PublicKey key) {
        Instant now = Instant.now();
        return new JcaX509v3CertificateBuilder(
                issuer,
                new BigInteger(127, new SecureRandom()).setBit(126),
                Date.from(now.minus(CLOCK_SKEW)),
                Date.from(now.plus(validity)),
                subject,
                key);
    }

    private static ContentSigner signer(PrivateKey key) {
        try {
            String algorithm = "RSA".equals(key.getAlgorithm()) ? "SHA256withRSA" : "SHA256withECDSA";
            return new JcaContentSignerBuilder(algorithm).build(key);
        } catch (OperatorCreationException e) {
            throw CommandFailure.unusableCertificate(
                    "the CA's key cannot sign: " + e.getMessage(), "use a CA with an RSA or an EC key");
        }
    }
}
