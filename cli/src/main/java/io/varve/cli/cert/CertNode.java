// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "node", description = "Make a key and a certificate for a node, valid for a year.")
final class CertNode implements Callable<Integer> {
    private final Console console;

    @Parameters(paramLabel = "ID", description = "The node's number.")
    private int id;

    @Option(
            names = "--names",
            paramLabel = "HOST",
            required = true,
            split = ",",
            description =
                    "Every name and address by which clients and other nodes reach it, as in advertised of its listeners, peer.advertised and quorum.voters.")
    private List<String> names = List.of();

    @Mixin
    private AuthorityOption authority = new AuthorityOption();

    CertNode(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        Subject subject = Subject.node(id, names);
        Path made = authority.place(subject);
        authority.open(console).issue(subject, made);
        console.println(made + " has tls.crt, tls.key and ca.crt: copy them into the node's tls.directory");
        return ExitStatus.OK.code();
    }
}
