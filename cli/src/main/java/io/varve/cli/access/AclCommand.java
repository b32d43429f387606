// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "acl",
        aliases = "acls",
        description = "Manage ACLs (authorization).",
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
            "PRINCIPAL is a user name, a certificate subject, a token's principal such as oidc:jane, Role:NAME for"
                    + " the members of a role, or '*' for all principals. Write a"
                    + " subject as CN=billing,O=Acme, or as openssl x509 -subject prints it.",
            "OPERATION is " + AclCommand.OPERATIONS + ".",
            "RESOURCE is topic:NAME, group:NAME, transactional-id:NAME, subject:NAME, mqtt:FILTER or cluster. A final * in NAME"
                    + " matches a prefix; NAME has no other wildcards.",
            "FILTER is an MQTT topic filter, in which the level %%u stands for the user name and %%c for the client id."
                    + " Publishing needs write, and subscribing needs read.",
            "The ACLs of a queue are those of the group with its name, so queue:NAME means group:NAME.",
            "A deny ACL overrides every allow ACL.",
        })
public final class AclCommand extends ParentCommand {
    static final String OPERATIONS = "read, write, create, delete, alter, describe, describe-configs, alter-configs,"
            + " cluster-action, idempotent-write or all";
    static final String RESOURCE_HELP =
            "The resource: topic:NAME, group:NAME, transactional-id:NAME, subject:NAME, mqtt:FILTER or cluster."
                    + " A final * in NAME matches a prefix, as in 'topic:orders-*'.";
}
