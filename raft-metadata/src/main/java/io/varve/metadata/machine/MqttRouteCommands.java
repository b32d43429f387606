// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.AddMqttRoute;
import io.varve.metadata.command.CommandBody.CreateDefaultMqttRoute;
import io.varve.metadata.command.CommandBody.RemoveMqttRoute;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.MqttRouteRecord;
import io.varve.metadata.image.MetadataRecord.MqttRouteRemovedRecord;
import io.varve.metadata.image.MetadataRecord.MqttRoutesVersionRecord;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.MqttRoute.Direction;
import io.varve.metadata.image.MqttRoutes;
import io.varve.proto.AclWords;
import io.varve.proto.MqttFilters;
import io.varve.proto.v1.ErrorReason;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Commands that change the MQTT routes. A narrower route precedes a wider one, whichever was added first. */
final class MqttRouteCommands {
    private static final String LIST = "list the routes with varve mqtt route list";
    private static final int QUOTED_CODE_POINTS_MAX = 200;

    private MqttRouteCommands() {}

    static CommandResult add(Draft draft, AddMqttRoute c) {
        MqttRoute route = c.route();
        var routes = draft.image().mqttRoutes();
        var refusal = filterRefusal(route)
                .or(() -> topicRefusal(draft.image(), route))
                .or(() -> listRefusal(routes.list(), route));
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        draft.emit(new MqttRouteRecord(position(routes.list(), route), route));
        return finish(draft, routes.initialized());
    }

    static CommandResult remove(Draft draft, RemoveMqttRoute c) {
        String filter = c.filter();
        var routes = draft.image().mqttRoutes();
        if (routes.find(filter).isEmpty()) {
            return new Rejected(MetadataError.of(
                    ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND, "there is no MQTT route " + quoted(filter), LIST));
        }
        draft.emit(new MqttRouteRemovedRecord(filter));
        return finish(draft, routes.initialized());
    }

    /** An existing topic never gets the route, because that would open its records to devices. */
    static CommandResult createDefault(Draft draft, CreateDefaultMqttRoute c) {
        TopicToCreate topic = c.topic();
        var routes = draft.image().mqttRoutes();
        if (routes.initialized()) {
            return new Done();
        }
        boolean isNameTaken = draft.image().topic(topic.name()).isPresent();
        if (isNameTaken && routes.list().isEmpty()) {
            return new Rejected(MetadataError.of(
                    ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS,
                    "there is no MQTT route, and the existing topic " + topic.name()
                            + " is not opened to devices automatically",
                    "add a route to it or to another topic: varve mqtt route add '#' TOPIC"));
        }
        var route = new MqttRoute(MqttRoute.EVERYTHING, topic.topicId(), topic.name(), Direction.BOTH, List.of());
        if (!isNameTaken && listRefusal(routes.list(), route).isEmpty()) {
            var error = TopicCommands.create(draft, topic).error();
            if (error.isPresent()) {
                return new Rejected(error.get());
            }
            draft.emit(new MqttRouteRecord(routes.list().size(), route));
        }
        return finish(draft, true);
    }

    private static CommandResult finish(Draft draft, boolean initialized) {
        draft.emit(new MqttRoutesVersionRecord(draft.context().index(), initialized));
        return new Done();
    }

    private static int position(List<MqttRoute> routes, MqttRoute route) {
        String filter = route.plainFilter();
        return (int) routes.stream().takeWhile(other -> !other.covers(filter)).count();
    }

    static Optional<MetadataError> filterRefusal(MqttRoute route) {
        return filterProblem(route.filter())
                .map(problem -> MetadataError.of(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        quoted(route.filter()) + " is not a valid filter for an MQTT route: " + problem,
                        "use a filter such as 'dev/{key}/telemetry/#'"));
    }

    private static Optional<String> filterProblem(String filter) {
        if (MqttFilters.isShared(filter)) {
            return Optional.of(MqttFilters.SHARE + " belongs to subscriptions, not to topic names");
        }
        if (!filter.equals(filter.strip()) || filter.chars().anyMatch(Character::isISOControl)) {
            return Optional.of("it contains a control character, or begins or ends with a space");
        }
        var placeholders = Arrays.stream(MqttFilters.levels(filter))
                .filter(level -> level.contains("{") || level.contains("}"))
                .toList();
        if (!placeholders.isEmpty() && !placeholders.equals(List.of(MqttFilters.KEY))) {
            return Optional.of("the only placeholder is {key}, in lower case, as a whole level and at most once");
        }
        return Optional.ofNullable(MqttFilters.filterProblem(filter));
    }

    private static Optional<MetadataError> topicRefusal(MetadataImage image, MqttRoute route) {
        var topic = image.topic(route.topicId()).filter(found -> found.name().equals(route.topicName()));
        if (topic.isEmpty()) {
            return Optional.of(CommandErrors.unknownTopic(route.topicId()));
        }
        if (topic.get().internal()) {
            return refuse(
                    ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION,
                    "topic " + route.topicName() + " is an internal topic of the cluster and cannot have an MQTT route",
                    "choose another topic");
        }
        int partitions = topic.get().partitions().size();
        var offsets = route.startOffsets();
        if (offsets.size() > partitions || offsets.stream().anyMatch(offset -> offset < 0)) {
            return refuse(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "the " + offsets.size() + " start offsets of the MQTT route do not fit the " + partitions
                            + " partitions of topic " + route.topicName(),
                    "give at most one offset for each partition, and none below 0");
        }
        return SchemaGuard.routeRefusal(topic.get(), route);
    }

    private static Optional<MetadataError> listRefusal(List<MqttRoute> routes, MqttRoute route) {
        int position = position(routes, route);
        if (position < routes.size() && route.covers(routes.get(position).plainFilter())) {
            var same = routes.get(position);
            return refuse(
                    ErrorReason.ERROR_REASON_DUPLICATE_RESOURCE,
                    "the MQTT route " + quoted(same.filter()) + " to topic " + same.topicName()
                            + " already matches the same names",
                    "remove it first: varve mqtt route remove " + AclWords.shell(same.filter()));
        }
        if (coverTogether(routes.subList(0, position), route.plainFilter())) {
            return refuse(
                    ErrorReason.ERROR_REASON_DUPLICATE_RESOURCE,
                    "other MQTT routes already take every name that " + quoted(route.filter()) + " matches",
                    LIST + ", and remove one of them");
        }
        if (routes.size() >= MqttRoutes.MAX_ROUTES) {
            return refuse(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "there would be " + (routes.size() + 1) + " MQTT routes, and the limit is " + MqttRoutes.MAX_ROUTES,
                    "remove some, or replace several with one that has a wildcard");
        }
        return Optional.empty();
    }

    /** Several routes can cover a filter that none of them covers alone: {@code a/#} is {@code a} and {@code a/+/#}. */
    private static boolean coverTogether(List<MqttRoute> routes, String filter) {
        if (routes.stream().anyMatch(route -> route.covers(filter))) {
            return true;
        }
        if (!filter.endsWith("/#")) {
            return false;
        }
        String parent = filter.substring(0, filter.lastIndexOf('/'));
        return coverTogether(routes, parent) && coverTogether(routes, parent + "/+/#");
    }

    private static String quoted(String filter) {
        return filter.codePointCount(0, filter.length()) > QUOTED_CODE_POINTS_MAX
                ? AclWords.shell(filter.substring(0, filter.offsetByCodePoints(0, QUOTED_CODE_POINTS_MAX))) + "..."
                : AclWords.shell(filter);
    }

    private static Optional<MetadataError> refuse(ErrorReason reason, String message, String hint) {
        return Optional.of(MetadataError.of(reason, message, hint));
    }
}
