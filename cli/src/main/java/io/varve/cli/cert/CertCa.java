// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.ExitStatus;
import io.varve.cli.Subcommand;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "ca",
        description = {
            "Create a certificate authority (CA) for a cluster.",
            "The command writes ca.crt, which every node and client needs, and ca.key, which signs"
                    + " certificates. The CA is valid for ten years."
        },
        footer = {"  varve cert ca", "  varve cert ca --dir production-ca"})
final class CertCa extends Subcommand {
    @Option(
            names = "--dir",
            paramLabel = "DIR",
            defaultValue = CertificateAuthority.DIRECTORY,
            description = "The directory to write ca.crt and ca.key to (default: ${DEFAULT-VALUE}).")
    private Path directory = Path.of(CertificateAuthority.DIRECTORY);

    @Override
    public Integer call() {
        CertificateAuthority.create(directory);
        println(directory.resolve(CertificateAuthority.CERTIFICATE) + "  for every node and client");
        println(directory.resolve(CertificateAuthority.KEY)
                + "  signs certificates: keep it secret, and do not copy it to nodes or clients");
        println("next: varve cert node 1 --names HOST,...");
        return ExitStatus.OK.code();
    }
}
