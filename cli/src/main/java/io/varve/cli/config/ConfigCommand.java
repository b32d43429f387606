// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "config",
        aliases = "configs",
        description = "Inspect and change topic configs and cluster configs, and inspect node settings.",
        subcommands = {ConfigGet.class, ConfigSet.class, ConfigUnset.class, ConfigDiff.class, ConfigExplain.class})
public final class ConfigCommand extends ParentCommand {}
