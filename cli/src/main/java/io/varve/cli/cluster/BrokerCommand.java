// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "broker",
        aliases = "brokers",
        description = "List, drain and decommission nodes.",
        subcommands = {BrokerList.class, BrokerDrain.class, BrokerRemove.class})
public final class BrokerCommand extends ParentCommand {}
