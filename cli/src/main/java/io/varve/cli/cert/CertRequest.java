// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "request",
        description = "Make a key where it is needed, and a request for varve cert sign: no key travels.")
final class CertRequest implements Callable<Integer> {

    private final Console console;

    @Parameters(paramLabel = "ID|NAME", description = "The number of a node, or the name of a client.")
    private String who = "";

    @Option(
            names = "--names",
            paramLabel = "HOST",
            split = ",",
            description = "Of a node: every name and address by which it is reached.")
    private List<String> names = new ArrayList<>();

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            defaultValue = "tls",
            description = "Where tls.key and tls.csr go (default: ${DEFAULT-VALUE}).")
    private Path directory = Path.of("tls");

    CertRequest(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        boolean isNode = who.matches("\\d{1,9}");
        if (isNode == names.isEmpty()) {
            throw CommandFailure.usage(
                    isNode
                            ? "node " + who + " has no --names"
                            : "--names is for nodes, and " + who + " is no number of one",
                    "varve cert request 3 --names db3,10.0.0.3, or varve cert request billing");
        }
        Path request =
                Authority.request(isNode ? Subject.node(Integer.parseInt(who), names) : Subject.client(who), directory);
        console.println("take " + request + " to where ca.key is, for varve cert sign; tls.key stays here");
        return ExitStatus.OK.code();
    }
}
