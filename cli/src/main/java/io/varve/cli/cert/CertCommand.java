// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.VarveCommand;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
        name = "cert",
        aliases = "certs",
        description = "Create, inspect and revoke TLS certificates.",
        subcommands = {
            CertCa.class,
            CertNode.class,
            CertClient.class,
            CertRequest.class,
            CertSign.class,
            CertStatus.class,
            CertRevoke.class
        })
public final class CertCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() {
        throw VarveCommand.missingVerb(Objects.requireNonNull(spec).commandLine());
    }
}
