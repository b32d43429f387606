// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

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
public final class CertCommand extends ParentCommand {}
