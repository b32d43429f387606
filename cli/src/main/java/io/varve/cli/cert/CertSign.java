// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.CommandFailure;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.Subcommand;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.PublicKey;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.bouncycastle.pkcs.PKCSException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "sign",
        description = {
            "Sign a certificate signing request (CSR).",
            "The command shows the node or client that the request names, and asks for confirmation."
                    + " The certificate is valid for one year."
        },
        footer = {"  varve cert sign tls.csr"})
final class CertSign extends Subcommand {
    @Mixin
    private CaDirectoryOption caDirectory = new CaDirectoryOption();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "FILE", description = "The request in PEM format, from varve cert request or openssl req.")
    private Path file = Path.of("");

    @Override
    public Integer call() throws IOException {
        Subject subject;
        PublicKey key;
        try {
            var requests = PemInput.read(file).all(PKCS10CertificationRequest.class);
            if (requests.isEmpty()) {
                throw unusable(file + " is not a certificate signing request, or is damaged");
            }
            if (requests.size() > 1) {
                throw CommandFailure.usage(
                        file + " has " + requests.size() + " requests", "put each into a file of its own");
            }
            var request = requests.get(0);
            key = new JcaPEMKeyConverter().getPublicKey(request.getSubjectPublicKeyInfo());
            if (!request.isSignatureValid(new JcaContentVerifierProviderBuilder().build(key))) {
                throw unusable(file + " was not signed with the key that it names");
            }
            subject = Subject.of(request);
        } catch (NoSuchFileException e) {
            throw unusable("there is no file " + file);
        } catch (IOException | OperatorCreationException | PKCSException | IllegalStateException e) {
            throw unusable(file + " is not a certificate signing request, or is damaged");
        }
        CertificateAuthority signer = caDirectory.open(console());
        if (confirmation.given(
                console(), "The holder of the key for " + file + " will be authenticated as " + subject + ".")) {
            String serial = signer.sign(subject, key, caDirectory.outputDirectory(subject));
            println(caDirectory.outputDirectory(subject) + " has tls.crt and ca.crt for " + subject + ", serial number "
                    + serial + ": copy them to the directory that has its tls.key");
        } else {
            println("nothing was done");
        }
        return ExitStatus.OK.code();
    }

    private static CommandFailure unusable(String why) {
        return CommandFailure.usage(why, "create a request with varve cert request");
    }
}
