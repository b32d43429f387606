// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.ExitStatus;
import io.varve.cli.Subcommand;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "node",
        description = {"Create a key and a certificate for a node.", "The certificate is valid for one year."},
        footer = {"  varve cert node 1 --names log-1.example,10.0.0.1"})
final class CertNode extends Subcommand {
    @Parameters(paramLabel = "ID", description = "The node id.")
    private int id;

    @Option(
            names = "--names",
            paramLabel = "HOST",
            required = true,
            split = ",",
            description = "Every host name and IP address at which clients and other nodes reach the node,"
                    + " separated by commas. Include those in the advertised addresses of its listeners, in"
                    + " peer.advertised and in quorum.voters.")
    private List<String> names = List.of();

    @Mixin
    private CaDirectoryOption caDirectory = new CaDirectoryOption();

    @Override
    public Integer call() {
        Subject subject = Subject.node(id, names);
        Path directory = caDirectory.outputDirectory(subject);
        caDirectory.open(console()).issue(subject, directory);
        println(directory + " has tls.crt, tls.key and ca.crt: copy them into the node's tls.directory");
        return ExitStatus.OK.code();
    }
}
