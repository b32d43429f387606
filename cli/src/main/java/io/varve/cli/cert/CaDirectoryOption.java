// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.Console;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/** The {@code --dir} option of the commands that sign certificates. Confined to the thread of the command. */
final class CaDirectoryOption {

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            defaultValue = CertificateAuthority.DIRECTORY,
            description = "The directory that contains ca.crt and ca.key. The new files are written to a"
                    + " subdirectory of it (default: ${DEFAULT-VALUE}).")
    private Path directory = Path.of(CertificateAuthority.DIRECTORY);

    CertificateAuthority open(Console console) {
        CertificateAuthority ca = CertificateAuthority.open(directory);
        if (!ca.hasKeyIdentifier()) {
            console.err()
                    .println(
                            "warning: " + directory.resolve(CertificateAuthority.CERTIFICATE)
                                    + " has no key identifier, so strict"
                                    + " clients such as Python 3.13 refuse what it signs; see \"Replace the CA\" in docs/security.md");
        }
        ca.earlyExpiry()
                .ifPresent(
                        end -> console.err()
                                .println(
                                        "warning: " + directory.resolve(CertificateAuthority.CERTIFICATE)
                                                + " is valid only until " + end
                                                + ", after which many clients refuse what it signs; see \"Replace the CA\" in docs/security.md"));
        return ca;
    }

    Path outputDirectory(Subject subject) {
        return subject.outputDirectory(directory);
    }
}
