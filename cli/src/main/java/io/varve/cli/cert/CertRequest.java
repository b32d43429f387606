// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Subcommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "request",
        description = {
            "Create a key and a certificate signing request (CSR).",
            "Run this on the machine that will use the key, so that the key is never copied. Then"
                    + " sign the request with varve cert sign."
        },
        footer = {"  varve cert request 3 --names log-3.example,10.0.0.3", "  varve cert request billing"})
final class CertRequest extends Subcommand {
    @Parameters(paramLabel = "ID|NAME", description = "A node id, or the name of a client.")
    private String nodeOrClient = "";

    @Option(
            names = "--names",
            paramLabel = "HOST",
            split = ",",
            description = "Every host name and IP address of the node, separated by commas. Required for a node;"
                    + " not allowed for a client.")
    private List<String> names = new ArrayList<>();

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            defaultValue = "tls",
            description = "The directory to write tls.key and tls.csr to (default: ${DEFAULT-VALUE}).")
    private Path directory = Path.of("tls");

    @Override
    public Integer call() {
        boolean isNode = nodeOrClient.matches("\\d{1,9}");
        if (isNode == names.isEmpty()) {
            throw CommandFailure.usage(
                    isNode
                            ? "a request for node " + nodeOrClient + " needs --names"
                            : "--names is only for nodes, and " + nodeOrClient + " is not a node id",
                    "for example: varve cert request 3 --names db3,10.0.0.3, or varve cert request billing");
        }
        Path request = CertificateAuthority.request(
                isNode ? Subject.node(Integer.parseInt(nodeOrClient), names) : Subject.client(nodeOrClient), directory);
        println("copy " + request
                + " to the machine that has ca.key, and sign it with varve cert sign; keep tls.key here");
        return ExitStatus.OK.code();
    }
}
