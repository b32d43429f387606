// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.VarveCommand;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
        name = "acl",
        aliases = "acls",
        description = "Say who may do what.",
        subcommands = {
            AclChange.Allow.class,
            AclChange.Deny.class,
            AclRemove.class,
            AclList.class,
            AclTest.class,
            AclDenied.class,
            AclMode.class
        },
        footer = {
            "",
            "WHO is the name of a user, or * for everybody. OPERATION is read, write, create, delete, alter, describe,",
            "describe-configs, alter-configs, cluster-action, idempotent-write or all. THING is topic:NAME, group:NAME,",
            "transactional-id:NAME or cluster; NAME may end with *, and has no other wildcard. A deny overrides every allow.",
            "A certificate's WHO is its subject, such as CN=billing,O=Acme, or the line that openssl x509 -subject prints.",
        })
public final class AclCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() {
        throw VarveCommand.missingVerb(Objects.requireNonNull(spec).commandLine());
    }
}
