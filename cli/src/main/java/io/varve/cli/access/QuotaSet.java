// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.AdminCalls;
import io.varve.cli.ClientCommand;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Units;
import io.varve.client.internal.messages.AccessMessages;
import io.varve.proto.v1.Quota;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "set",
        description = {
            "Set the produce or consume quota of a principal.",
            "The quota applies to each node separately. A client that exceeds it is throttled."
        },
        footer = {
            "  varve quota set billing --produce 10MB/s --consume 20MB/s",
            "  # Set the default quota.",
            "  varve quota set '*' --produce 5MB/s",
            "  # Remove a quota.",
            "  varve quota set billing --produce none --consume none"
        })
final class QuotaSet extends ClientCommand {
    @Parameters(
            paramLabel = "PRINCIPAL",
            description = "A user name, a certificate subject, or '*' for the default quota of each principal that"
                    + " has none of its own.")
    private String who = "";

    @Option(
            names = "--produce",
            paramLabel = "RATE",
            converter = Units.PerSecond.class,
            description = "The produce quota, such as 10MB/s, or none to remove it (default: unchanged).")
    private @Nullable Long produce;

    @Option(
            names = "--consume",
            paramLabel = "RATE",
            converter = Units.PerSecond.class,
            description = "The consume quota, such as 10MB/s, or none to remove it (default: unchanged).")
    private @Nullable Long consume;

    @Override
    protected int run() {
        if (produce == null && consume == null) {
            throw CommandFailure.usage("no rate is given for " + who, "add --produce RATE or --consume RATE");
        }
        Quota.Builder quota = Quota.newBuilder();
        Optional.ofNullable(produce).ifPresent(quota::setProduceBytesPerSecond);
        Optional.ofNullable(consume).ifPresent(quota::setConsumeBytesPerSecond);
        AdminCalls calls = connect();
        AclInput input = AclInput.of(calls);
        boolean removes = quota.getProduceBytesPerSecond() == 0 && quota.getConsumeBytesPerSecond() == 0;
        // A stored quota can be removed even if no client can have its principal.
        quota.setPrincipal(removes && isStored(calls) ? AclSyntax.principal(who) : input.principal(who));
        calls.security(admin -> admin.setQuota(quota.build()));
        input.printNotes(console());
        println("quota of " + AclSyntax.who(quota.getPrincipal()) + " at each node:"
                + (produce == null ? "" : " produce " + QuotaList.rate(produce))
                + (consume == null ? "" : " consume " + QuotaList.rate(consume)));
        return ExitStatus.OK.code();
    }

    private boolean isStored(AdminCalls calls) {
        return calls.security(AccessMessages::quotas).getQuotasList().stream()
                .anyMatch(quota -> quota.getPrincipal().equals(AclSyntax.principal(who)));
    }
}
