// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "client",
        description = {"Create a key and a client certificate for mTLS.", "The certificate is valid for one year."},
        footerHeading = "%nExamples:%n",
        footer = {"  varve cert client billing"})
final class CertClient implements Callable<Integer> {

    private final Console console;

    @Mixin
    private CaDirectoryOption authority = new CaDirectoryOption();

    @Parameters(
            paramLabel = "NAME",
            description = "The client's name: up to 64 letters, digits and . _ @ -. Its principal in ACLs is CN=NAME.")
    private String name = "";

    CertClient(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        Subject subject = Subject.client(name);
        Path made = authority.place(subject);
        String serial = authority.open(console).issue(subject, made);
        console.println(made
                + " has tls.crt, tls.key and ca.crt, for --cert, --cert-key and --ca; its serial number is " + serial);
        console.println("next: varve acl allow CN=" + name + " --produce TOPIC");
        return ExitStatus.OK.code();
    }
}
