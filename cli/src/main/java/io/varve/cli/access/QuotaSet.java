// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.SecurityServiceGrpc.getListQuotasMethod;
import static io.varve.proto.v1.SecurityServiceGrpc.getSetQuotaMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ClientCommand;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.Quota;
import io.varve.proto.v1.SetQuotaRequest;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

@Command(
        name = "set",
        description = {
            "Set the quotas of a principal, of a client id, or of a principal's client id.",
            "A quota applies to each node separately. A client that exceeds it is throttled."
        },
        footer = {
            "  varve quota set billing --produce 10MB/s --consume 20MB/s",
            "  # Set the default quotas of every user.",
            "  varve quota set '*' --produce 5MB/s --request-percentage 20 --mutation-rate 5",
            "  # Limit one application, whatever its user.",
            "  varve quota set --client-id importer --produce 1MB/s",
            "  # Remove a quota.",
            "  varve quota set billing --produce none --consume none"
        })
final class QuotaSet extends ClientCommand {

    @Parameters(
            arity = "0..1",
            paramLabel = "PRINCIPAL",
            description = "A user name, a certificate subject, or '*' for the default quota of each principal that"
                    + " has none of its own. Omit it to set the quota of a client id for all principals together.")
    private @Nullable String principalName;

    @Option(
            names = "--client-id",
            paramLabel = "ID",
            description = "A client id, or '*' for the default quota of each client id that has none of its own"
                    + " (default: all clients of the principal share the quota).")
    private @Nullable String clientId;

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

    @Option(
            names = "--request-percentage",
            paramLabel = "PERCENT",
            converter = Percentage.class,
            description = "The time that requests may take, in percent of one thread, or none to remove the quota"
                    + " (default: unchanged).")
    private @Nullable Double requests;

    @Option(
            names = "--mutation-rate",
            paramLabel = "PARTITIONS",
            converter = PartitionRate.class,
            description = "The partitions that may be created or deleted per second, such as 5 or 0.1, or none to"
                    + " remove the quota (default: unchanged).")
    private @Nullable Double mutations;

    @Override
    protected int run() {
        needs.cluster("alter-configs");
        Quota.Builder quota = requested();
        AdminCalls calls = connect();

        AclInput input = AclInput.of(calls);
        if (principalName != null) {
            boolean removes = quota.getProduceBytesPerSecond() == 0
                    && quota.getConsumeBytesPerSecond() == 0
                    && quota.getRequestPercentage() == 0
                    && quota.getControllerMutationRate() == 0;
            // A stored quota can be removed even if no client can have its principal.
            String exact = AclSyntax.principal(principalName);
            quota.setPrincipal(removes && isStored(calls, exact) ? exact : input.principal(principalName));
        }
        calls.call(
                getSetQuotaMethod(),
                SetQuotaRequest.newBuilder().setQuota(quota).build());
        input.printNotes(console());
        println(summary(quota.build()));
        return ExitStatus.OK.code();
    }

    /** Returns the quota without its principal. */
    Quota.Builder requested() {
        if (principalName == null && clientId == null) {
            throw CommandFailure.usage(
                    "neither a principal nor a client id is given", "name a user, add --client-id ID, or both");
        }
        if (clientId != null && clientId.isBlank()) {
            throw CommandFailure.usage(
                    "the client id is empty", "use --client-id '*', which also applies to clients without an id");
        }
        if (produce == null && consume == null && requests == null && mutations == null) {
            throw CommandFailure.usage(
                    "no rate is given for " + (principalName == null ? "client id " + clientId : principalName),
                    "add --produce RATE, --consume RATE, --request-percentage PERCENT or --mutation-rate PARTITIONS");
        }
        Quota.Builder quota = Quota.newBuilder();
        Optional.ofNullable(clientId).ifPresent(quota::setClientId);
        Optional.ofNullable(produce).ifPresent(quota::setProduceBytesPerSecond);
        Optional.ofNullable(consume).ifPresent(quota::setConsumeBytesPerSecond);
        Optional.ofNullable(requests).ifPresent(quota::setRequestPercentage);
        Optional.ofNullable(mutations).ifPresent(quota::setControllerMutationRate);
        return quota;
    }

    private static boolean isStored(AdminCalls calls, String principal) {
        return calls.call(getListQuotasMethod(), Requests.listQuotas()).getQuotasList().stream()
                .anyMatch(quota -> quota.getPrincipal().equals(principal));
    }

    static String summary(Quota quota) {
        String user = AclSyntax.principalName(quota.getPrincipal());
        String client = quota.getClientId().isEmpty() ? "" : "client id " + Table.printable(quota.getClientId());
        return "quota of " + user + (user.isEmpty() || client.isEmpty() ? "" : " with ") + client + " at each node:"
                + (quota.hasProduceBytesPerSecond()
                        ? " produce " + QuotaList.rate(quota.getProduceBytesPerSecond())
                        : "")
                + (quota.hasConsumeBytesPerSecond()
                        ? " consume " + QuotaList.rate(quota.getConsumeBytesPerSecond())
                        : "")
                + (quota.hasRequestPercentage()
                        ? " requests " + QuotaList.number(quota.getRequestPercentage(), "%")
                        : "")
                + (quota.hasControllerMutationRate()
                        ? " mutations " + QuotaList.number(quota.getControllerMutationRate(), "/s")
                        : "");
    }

    /** Reads a decimal number with an optional unit; {@code none} is 0. */
    private static double number(String typed, String unit) {
        String text = typed.strip().toLowerCase(Locale.ROOT);
        if (text.equals("none")) {
            return 0;
        }
        String digits = text.endsWith(unit)
                ? text.substring(0, text.length() - unit.length()).strip()
                : text;
        if (!digits.matches("\\d{1,15}(\\.\\d*)?|\\.\\d+")) {
            throw new TypeConversionException(
                    "\"" + typed + "\" is not a valid quota: use a number such as 20 or 0.5" + unit + ", or none");
        }
        return Double.parseDouble(digits);
    }

    static final class Percentage implements ITypeConverter<Double> {
        @Override
        public Double convert(String value) {
            return number(value, "%");
        }
    }

    static final class PartitionRate implements ITypeConverter<Double> {
        @Override
        public Double convert(String value) {
            return number(value, "/s");
        }
    }
}
