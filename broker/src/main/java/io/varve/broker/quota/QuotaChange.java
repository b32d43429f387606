// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.quota;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.command.CommandBody.SetQuota;
import io.varve.metadata.image.EntityType;
import io.varve.proto.v1.ErrorReason;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A valid change of one entity's quotas. The byte rates of users have their own command. All
 * other quotas are entity configs. <i>Immutable.</i>
 *
 * @param values 0 removes a quota, and a missing type is unchanged
 */
public record QuotaChange(QuotaEntity entity, Map<QuotaType, Double> values) {

    private static final int NAME_CHARS_MAX = 255;

    /** @throws BrokerException if the entity or a value is not valid */
    public QuotaChange {
        values = Map.copyOf(values);
        boolean hasUser = entity.principal().startsWith(ClientPrincipal.USER)
                && !entity.user().isEmpty();
        if (!hasUser && (!entity.principal().isEmpty() || entity.clientId().isEmpty())) {
            throw invalid(
                    "a quota cannot belong to the principal \"" + entity.principal() + "\"",
                    "use User:NAME or User:*, a client id, or both");
        }
        int longest = Math.max(entity.user().length(), entity.clientId().length());
        if (longest > NAME_CHARS_MAX) {
            throw invalid(
                    "a quota's user or client id has " + longest + " characters, but the limit is " + NAME_CHARS_MAX,
                    "use a shorter name");
        }
        values.forEach((type, value) -> {
            if (value != 0 && !type.accepts(value)) {
                throw notAccepted(type, value);
            }
        });
    }

    public static BrokerException notAccepted(QuotaType type, double value) {
        return invalid(
                type.key() + "=" + QuotaType.text(value) + " is not a valid quota",
                "use a number " + (type.isByteRate() ? "of at least 1" : "above 0") + ", or remove the quota");
    }

    private static BrokerException invalid(String message, String hint) {
        return new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, message, hint);
    }

    /** The command for the byte rates of a user; empty if none changes. */
    public Optional<SetQuota> userByteRates() {
        return values.keySet().stream().anyMatch(this::isUserByteRate)
                ? Optional.of(new SetQuota(entity.principal(), bytes(QuotaType.PRODUCE), bytes(QuotaType.CONSUME)))
                : Optional.empty();
    }

    /** The command for all other quotas; empty if none changes. */
    public Optional<AlterEntityConfigs> entityConfigs() {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        values.forEach((type, value) -> {
            if (!isUserByteRate(type)) {
                double stored = type.isByteRate() ? (double) value.longValue() : value;
                changes.put(type.key(), value == 0 ? Optional.empty() : Optional.of(QuotaType.text(stored)));
            }
        });
        return changes.isEmpty()
                ? Optional.empty()
                : Optional.of(new AlterEntityConfigs(EntityType.CLIENT_QUOTA, entity.storedName(), false, changes));
    }

    private boolean isUserByteRate(QuotaType type) {
        return type.isByteRate() && entity.clientId().isEmpty();
    }

    private OptionalLong bytes(QuotaType type) {
        Double value = values.get(type);
        return value == null ? OptionalLong.empty() : OptionalLong.of(value.longValue());
    }
}
