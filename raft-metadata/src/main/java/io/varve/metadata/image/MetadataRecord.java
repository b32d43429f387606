// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.Quota;
import io.varve.metadata.access.SecretBytes;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.access.UserImage;
import io.varve.storage.Durability;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.pcollections.PSortedMap;

/** One change of the metadata. Commands emit records, and images are built from them. <i>Immutable.</i> */
public sealed interface MetadataRecord {

    /** Replaces the active controller. */
    record ControllerRecord(ControllerImage controller) implements MetadataRecord {}

    /** The cluster's feature level. */
    record FeatureRecord(int level) implements MetadataRecord {}

    /** Replaces the broker of the same id. */
    record BrokerRecord(BrokerImage broker) implements MetadataRecord {}

    /** Removes a node from the cluster. */
    record BrokerRemovedRecord(int id) implements MetadataRecord {}

    /** Replaces name and configs of the topic of the same id; its partitions stay. */
    record TopicRecord(UUID id, String name, SortedMap<String, String> configs, Durability durability)
            implements MetadataRecord {
        public TopicRecord {
            configs = Collections.unmodifiableSortedMap(new TreeMap<>(configs));
        }
    }

    /** Replaces the partition of the same topic and number. */
    record PartitionRecord(UUID topicId, PartitionImage partition) implements MetadataRecord {}

    /** Removes a topic with all its partitions, which allows nodes to delete their files. */
    record TopicRemovedRecord(UUID id) implements MetadataRecord {}

    /** The first producer id that has not been allocated. */
    record ProducerIdsRecord(long nextProducerId) implements MetadataRecord {}

    /**
     * Reports the election of a leader that may lack committed records (P31). It occurs only in deltas; an image keeps
     * {@link PartitionImage#lastUncleanEpoch}.
     *
     * @param leaderEpoch the epoch that the election begins
     * @param reports the reports by which the leader was chosen; empty if an operator chose it
     */
    record UncleanElectionRecord(UUID topicId, int partition, int leader, int leaderEpoch, List<NodeReport> reports)
            implements MetadataRecord {
        public UncleanElectionRecord {
            reports = List.copyOf(reports);
        }
    }

    /** Replaces the data-loss notice of the same partition. */
    record DataLossRecord(UUID topicId, DataLoss notice) implements MetadataRecord {}

    /** An operator has acknowledged the data-loss notice of this partition. */
    record DataLossRemovedRecord(ReplicaId partition) implements MetadataRecord {}

    /** Adds a range to those of its partition, which drops its oldest if it has too many. */
    record AbandonedRangeRecord(AbandonedRange range) implements MetadataRecord {}

    /** Replaces all configs of a group. A group without configs is removed. */
    record GroupConfigRecord(String group, GroupConfig config) implements MetadataRecord {}

    /** Replaces all configs of an entity. An entity without configs is removed. */
    record EntityConfigRecord(EntityType type, String name, SortedMap<String, String> configs)
            implements MetadataRecord {
        public EntityConfigRecord {
            configs = Collections.unmodifiableSortedMap(new TreeMap<>(configs));
        }
    }

    /** The answer to a command that must not be executed twice. */
    record RequestRecord(RequestId id, long index, CommandResult answer) implements MetadataRecord {}

    /** Marks a topic that a queue reads or has read (Q31). */
    record QueueTopicRecord(UUID topicId) implements MetadataRecord {}

    /** Replaces the mode of a topic. */
    record TopicModeRecord(UUID topicId, TopicMode mode) implements MetadataRecord {}

    /** Replaces the prefix of its topic, and the state of that topic's restore. */
    record TopicRemoteRecord(RemotePrefix prefix, Optional<TopicRestore> restore) implements MetadataRecord {}

    /** A record about the remote store. */
    sealed interface OfRemote extends MetadataRecord {
        /** Returns the image with this record applied. */
        RemoteImage in(RemoteImage remote);
    }

    /** Replaces the id of the remote store. It is empty when the cluster has nothing there any more. */
    record RemoteStoreRecord(Optional<UUID> storeId) implements OfRemote {
        @Override
        public RemoteImage in(RemoteImage remote) {
            return new RemoteImage(storeId, remote.removed());
        }
    }

    /** The one record that lets the controller purge a prefix (O14). */
    record RemovedPrefixRecord(RemovedPrefix removed) implements OfRemote {
        @Override
        public RemoteImage in(RemoteImage remote) {
            return new RemoteImage(remote.storeId(), remote.removed().plus(removed.prefix(), removed));
        }
    }

    /** A removed prefix has no objects any more. */
    record PrefixPurgedRecord(RemotePrefix prefix) implements OfRemote {
        @Override
        public RemoteImage in(RemoteImage remote) {
            return new RemoteImage(remote.storeId(), remote.removed().minus(prefix));
        }
    }

    /** A record about mirror links. */
    sealed interface OfLinks extends MetadataRecord {
        /** Returns the links, by name, with this record applied. */
        PSortedMap<String, MirrorLink> in(PSortedMap<String, MirrorLink> links);
    }

    /** Replaces the link of the same name, which keeps its promotions. {@link MirrorLink} describes the components. */
    record LinkRecord(
            String name, long createdIndex, long version, String sourceClusterId, LinkSpec spec, Optional<String> pause)
            implements OfLinks {
        @Override
        public PSortedMap<String, MirrorLink> in(PSortedMap<String, MirrorLink> links) {
            return links.plus(name, MirrorLink.of(this, Optional.ofNullable(links.get(name))));
        }
    }

    /** Removes a link with its promotions. */
    record LinkRemovedRecord(String name) implements OfLinks {
        @Override
        public PSortedMap<String, MirrorLink> in(PSortedMap<String, MirrorLink> links) {
            return links.minus(name);
        }
    }

    /** A link no longer copies this topic. */
    record PromotedTopicRecord(String link, String topic, MirrorLink.Promotion promotion) implements OfLinks {
        @Override
        public PSortedMap<String, MirrorLink> in(PSortedMap<String, MirrorLink> links) {
            var before = existing(links, link);
            return links.plus(
                    link, before.with(before.promotedTopics().plus(topic, promotion), before.promotedGroups()));
        }
    }

    /** A link no longer copies this group's offsets. */
    record PromotedGroupRecord(String link, String group) implements OfLinks {
        @Override
        public PSortedMap<String, MirrorLink> in(PSortedMap<String, MirrorLink> links) {
            var before = existing(links, link);
            return links.plus(
                    link,
                    before.with(before.promotedTopics(), before.promotedGroups().plus(group)));
        }
    }

    /** Changes a link's {@link CopiedItems}. */
    record CopiedRecord(String link, String kind, List<Long> added, List<Long> removed, long stateMillis)
            implements OfLinks {
        public static CopiedRecord ofTime(String link, long stateMillis) {
            return new CopiedRecord(link, "", List.of(), List.of(), stateMillis);
        }

        @Override
        public PSortedMap<String, MirrorLink> in(PSortedMap<String, MirrorLink> links) {
            return links.plus(link, existing(links, link).with(this));
        }
    }

    private static MirrorLink existing(PSortedMap<String, MirrorLink> links, String name) {
        var link = links.get(name);
        if (link == null) {
            throw new IllegalArgumentException("a record belongs to the unknown link " + name);
        }
        return link;
    }

    /** A record about MQTT routes. */
    sealed interface OfMqtt extends MetadataRecord {
        /** Returns the routes with this record applied. */
        MqttRoutes in(MqttRoutes routes);
    }

    /** Inserts a route after {@code position} others. */
    record MqttRouteRecord(int position, MqttRoute route) implements OfMqtt {
        @Override
        public MqttRoutes in(MqttRoutes routes) {
            return routes.plus(position, route);
        }
    }

    /** Removes the route with this filter. */
    record MqttRouteRemovedRecord(String filter) implements OfMqtt {
        @Override
        public MqttRoutes in(MqttRoutes routes) {
            return routes.minus(filter);
        }
    }

    /** Ends every change of the routes. */
    record MqttRoutesVersionRecord(long version, boolean initialized) implements OfMqtt {
        @Override
        public MqttRoutes in(MqttRoutes routes) {
            return new MqttRoutes(version, initialized, routes.list());
        }
    }

    /** A record about users, ACLs, quotas, revocations or the access mode. */
    sealed interface OfSecurity extends MetadataRecord {

        /** Returns the image with this record applied. */
        SecurityImage in(SecurityImage image);
    }

    /** Replaces the access mode. */
    record AccessModeRecord(AccessMode mode, SecretBytes secret) implements OfSecurity {
        @Override
        public SecurityImage in(SecurityImage image) {
            return image.with(mode, secret);
        }
    }

    /** Replaces the user of the same name. */
    record UserRecord(UserImage user) implements OfSecurity {
        @Override
        public SecurityImage in(SecurityImage image) {
            return image.plus(user);
        }
    }

    /** Removes a user. */
    record UserRemovedRecord(String name) implements OfSecurity {
        @Override
        public SecurityImage in(SecurityImage image) {
            return image.minusUser(name);
        }
    }

    /** Adds an ACL. */
    record RuleRecord(AclEntry rule) implements OfSecurity {
        @Override
        public SecurityImage in(SecurityImage image) {
            return image.plus(rule);
        }
    }

    /** Removes an ACL. */
    record RuleRemovedRecord(AclEntry rule) implements OfSecurity {
        @Override
        public SecurityImage in(SecurityImage image) {
            return image.minus(rule);
        }
    }

    /** Replaces the quota of the same principal. */
    record QuotaRecord(String principal, Quota quota) implements OfSecurity {
        @Override
        public SecurityImage in(SecurityImage image) {
            return image.with(principal, quota);
        }
    }

    /** Revokes a certificate. */
    record RevocationRecord(String serial) implements OfSecurity {
        @Override
        public SecurityImage in(SecurityImage image) {
            return image.plusRevoked(serial);
        }
    }
}
