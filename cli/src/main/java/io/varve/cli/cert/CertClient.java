// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.ExitStatus;
import io.varve.cli.Subcommand;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "client",
        description = {"Create a key and a client certificate for mTLS.", "The certificate is valid for one year."},
        footer = {"  varve cert client billing"})
final class CertClient extends Subcommand {
    @Mixin
    private CaDirectoryOption caDirectory = new CaDirectoryOption();

    @Parameters(
            paramLabel = "NAME",
            description = "The client's name: up to 64 letters, digits and . _ @ -. Its principal in ACLs is CN=NAME.")
    private String name = "";

    @Override
    public Integer call() {
        Subject subject = Subject.client(name);
        Path directory = caDirectory.outputDirectory(subject);
        String serial = caDirectory.open(console()).issue(subject, directory);
        println(directory + " has tls.crt, tls.key and ca.crt, for --cert, --cert-key and --ca; its serial number is "
                + serial);
        println("next: varve acl allow CN=" + name + " --produce TOPIC");
        return ExitStatus.OK.code();
    }
}
