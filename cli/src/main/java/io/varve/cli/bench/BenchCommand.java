// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.bench;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "bench",
        description = "Benchmark a cluster with generated load.",
        subcommands = {BenchProduce.class, BenchConsume.class})
public final class BenchCommand extends ParentCommand {}
