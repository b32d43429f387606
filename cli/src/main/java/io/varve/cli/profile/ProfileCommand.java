// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.profile;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "profile",
        aliases = "profiles",
        description = "Manage profiles: saved cluster addresses and credentials.",
        subcommands = {ProfileCreate.class, ProfileUse.class, ProfileList.class, ProfileDelete.class})
public final class ProfileCommand extends ParentCommand {}
