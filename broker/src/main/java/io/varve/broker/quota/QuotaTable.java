// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.quota;

import io.varve.metadata.access.Quota;
import io.varve.metadata.image.EntityConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The quotas of one metadata image, and which of them applies to a client. <i>Immutable.</i> */
public final class QuotaTable {

    /** One quota that is set. */
    public record Limit(QuotaType type, QuotaEntity entity, double value) {}

    private enum Part {
        NAMED,
        DEFAULT,
        ABSENT;

        static Part of(String name, String defaultName) {
            return name.isEmpty() ? ABSENT : name.equals(defaultName) ? DEFAULT : NAMED;
        }

        /** Returns null if no entity can have the client's name. */
        @Nullable
        String name(String ofClient, String defaultName) {
            return switch (this) {
                case NAMED -> of(ofClient, defaultName) == NAMED ? ofClient : null;
                case DEFAULT -> defaultName;
                case ABSENT -> "";
            };
        }
    }

    /** The kinds of entities, in Kafka's order of precedence. */
    private enum Level {
        USER_AND_CLIENT(Part.NAMED, Part.NAMED),
        USER_AND_DEFAULT_CLIENT(Part.NAMED, Part.DEFAULT),
        USER(Part.NAMED, Part.ABSENT),
        DEFAULT_USER_AND_CLIENT(Part.DEFAULT, Part.NAMED),
        DEFAULT_USER_AND_DEFAULT_CLIENT(Part.DEFAULT, Part.DEFAULT),
        DEFAULT_USER(Part.DEFAULT, Part.ABSENT),
        CLIENT(Part.ABSENT, Part.NAMED),
        DEFAULT_CLIENT(Part.ABSENT, Part.DEFAULT);

        private final Part user;
        private final Part client;

        Level(Part user, Part client) {
            this.user = user;
            this.client = client;
        }

        boolean includes(QuotaEntity entity) {
            return user == Part.of(entity.principal(), QuotaEntity.DEFAULT_USER)
                    && client == Part.of(entity.clientId(), QuotaEntity.DEFAULT_CLIENT);
        }
    }

    /** The quotas of one type, and the levels that have any. */
    private record OfType(Map<QuotaEntity, Limit> limits, Set<Level> levels) {}

    private final Map<String, Quota> userByteRates;
    private final EntityConfigs configs;
    private final Map<QuotaType, OfType> byType = new EnumMap<>(QuotaType.class);

    public QuotaTable(MetadataImage image) {
        userByteRates = image.security().quotas();
        configs = image.entityConfigs();
        configs.all(EntityType.CLIENT_QUOTA)
                .forEach((name, values) -> QuotaEntity.ofStoredName(name).ifPresent(entity -> add(entity, values)));
        userByteRates.forEach((principal, quota) -> {
            add(QuotaType.PRODUCE, new QuotaEntity(principal, ""), (double) quota.produce());
            add(QuotaType.CONSUME, new QuotaEntity(principal, ""), (double) quota.consume());
        });
    }

    private void add(QuotaEntity entity, Map<String, String> values) {
        values.forEach((key, text) ->
                QuotaType.of(key).ifPresent(type -> number(text).ifPresent(value -> add(type, entity, value))));
    }

    private static Optional<Double> number(String text) {
        try {
            return Optional.of(Double.valueOf(text));
        } catch (NumberFormatException ofLaterRelease) {
            return Optional.empty();
        }
    }

    private void add(QuotaType type, QuotaEntity entity, double value) {
        if (type.accepts(value)) {
            OfType all =
                    byType.computeIfAbsent(type, unused -> new OfType(new HashMap<>(), EnumSet.noneOf(Level.class)));
            all.limits().put(entity, new Limit(type, entity, value));
            for (Level level : Level.values()) {
                if (level.includes(entity)) {
                    all.levels().add(level);
                }
            }
        }
    }

    /** Whether this table is still that of the image. */
    @SuppressWarnings("ReferenceEquality") // The image keeps these objects until they change.
    boolean isOf(MetadataImage image) {
        return userByteRates == image.security().quotas() && configs == image.entityConfigs();
    }

    /** Returns the quota that applies to a client, or null if it has none. Each type is looked up by itself. */
    public @Nullable Limit find(QuotaType type, String principal, String clientId) {
        OfType all = byType.get(type);
        if (all == null) {
            return null;
        }
        for (Level level : all.levels()) {
            String user = level.user.name(principal, QuotaEntity.DEFAULT_USER);
            String client = level.client.name(clientId, QuotaEntity.DEFAULT_CLIENT);
            Limit limit = user == null || client == null ? null : all.limits().get(new QuotaEntity(user, client));
            if (limit != null) {
                return limit;
            }
        }
        return null;
    }

    /** Returns the quotas that are set, by entity. */
    public SortedMap<QuotaEntity, Map<QuotaType, Double>> all() {
        SortedMap<QuotaEntity, Map<QuotaType, Double>> all = new TreeMap<>();
        byType.forEach((type, ofType) -> ofType.limits()
                .forEach((entity, limit) -> all.computeIfAbsent(entity, unused -> new EnumMap<>(QuotaType.class))
                        .put(type, limit.value())));
        return Collections.unmodifiableSortedMap(all);
    }
}
