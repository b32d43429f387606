// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "reassign",
        description = "Balance replicas across nodes with partition reassignments.",
        subcommands = {
            ReassignPlan.class,
            ReassignApply.class,
            ReassignStatus.class,
            ReassignCancel.class,
            ReassignPin.class,
            ReassignUnpin.class
        })
public final class ReassignCommand extends ParentCommand {}
