// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import static io.varve.proto.v1.MirrorServiceGrpc.getCopyMirrorAclsMethod;

import io.varve.cli.CommandFailure;
import io.varve.cli.Units;
import io.varve.cli.access.AclSyntax;
import io.varve.proto.ShellWord;
import io.varve.proto.v1.CopyMirrorAclsRequest;
import io.varve.proto.v1.CopyMirrorAclsResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "acls",
        description = {
            "Compare the source's ACLs with this cluster's, or copy them.",
            "Only a link with --cluster copies passwords, so the command also lists the users to create. If Varve cannot express one of the source's"
                    + " DENY ACLs, nothing is added, and the exit code is 10."
        },
        footer = {"  varve mirror acls old", "  varve mirror acls old --apply"})
final class MirrorAcls extends LinkCommand {
    @Option(names = "--apply", description = "Add the missing ACLs.")
    private boolean apply;

    @Option(names = "--prune", description = "With --apply, also remove the copied ACLs that the source no longer has.")
    private boolean prune;

    @Override
    protected int run() {
        if (prune && !apply) {
            throw CommandFailure.usage("--prune needs --apply", "omit both to list what they would change");
        }
        var request =
                CopyMirrorAclsRequest.newBuilder().setName(link).setApply(apply).setPrune(prune);
        CopyMirrorAclsResponse response = connectAsSuperUser().call(getCopyMirrorAclsMethod(), request.build());
        print(response, () -> render(response));
        return exitCode(response.getProblemsCount() == 0);
    }

    private String render(CopyMirrorAclsResponse response) {
        StringBuilder text = new StringBuilder();
        response.getMissingList().forEach(acl -> text.append(MirrorReport.line("+ " + AclSyntax.of(acl))));
        response.getRevokedList().forEach(acl -> text.append(MirrorReport.line("- " + AclSyntax.of(acl))));
        response.getOnlyHereList().forEach(acl -> text.append(MirrorReport.line("only here: " + AclSyntax.of(acl))));
        if (response.getRevokedCount() > 0) {
            text.append(Units.counted(response.getRevokedCount(), "ACL") + " revoked on the source"
                    + (response.getPruned() ? ", and removed here\n" : "; remove them with --apply --prune\n"));
        }
        text.append(MirrorReport.findings("skipped", response.getSkippedList()));
        text.append(MirrorReport.findings("problem", response.getProblemsList()));
        response.getMissingUsersList()
                .forEach(user ->
                        text.append(MirrorReport.line("missing user: varve user create " + ShellWord.of(user))));
        String missing = Units.counted(response.getMissingCount(), "ACL");
        String present = Units.grouped(response.getPresent()) + " present already";
        if (response.getProblemsCount() > 0) {
            return text + "no ACL can be added, because that would allow what the source denies\n";
        }
        if (response.getApplied()) {
            return text + "added " + missing + ", " + present + "\n";
        }
        return text + missing + " missing, " + present
                + (response.getMissingCount() == 0 ? "" : "; add them with varve mirror acls " + link + " --apply")
                + "\n";
    }
}
