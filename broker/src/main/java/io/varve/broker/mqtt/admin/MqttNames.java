// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.admin;

import io.varve.broker.admin.AdminErrors;
import io.varve.broker.error.Refusals;
import io.varve.broker.security.ClientText;
import io.varve.proto.MqttFilters;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.nio.charset.StandardCharsets;

/** The checks of client ids, topic names and filters in requests, and the errors that quote them. A check throws a {@link io.varve.broker.error.BrokerException}. */
final class MqttNames {
    private static final int QUOTED_CHARS_MAX = 100;

    private MqttNames() {}

    /** Bounds text that is passed on to the shards, none of whose names is longer. */
    static void requireShort(String what, String text) {
        int bytes = text.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MqttFilters.BYTES_MAX) {
            throw AdminErrors.invalid(what + " has " + bytes + " bytes, and the limit is " + MqttFilters.BYTES_MAX);
        }
    }

    static void requireFilter(String filter) {
        String problem = MqttFilters.filterProblem(filter);
        if (problem != null) {
            throw AdminErrors.invalid(quoted(filter) + " is not an MQTT topic filter: " + problem);
        }
    }

    static void requireName(String name) {
        String problem = MqttFilters.nameProblem(name);
        if (problem != null) {
            throw AdminErrors.invalid(quoted(name) + " is not an MQTT topic name: " + problem);
        }
    }

    static Error noSession(String clientId) {
        return Refusals.of(
                ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                "there is no MQTT session " + quoted(clientId),
                "list the sessions with varve mqtt session list; a clean session ends when its client disconnects");
    }

    static Error sharedStays(String filter) {
        return Refusals.of(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                quoted(filter) + " names a shared subscription, which ends only with its last member",
                "delete the sessions of its members, which varve mqtt session describe lists");
    }

    static Error noRetained(String name) {
        return Refusals.of(
                ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                "there is no retained message for " + quoted(name),
                "list the retained messages with varve mqtt retained list");
    }

    private static String quoted(String text) {
        return "\"" + ClientText.escaped(text, QUOTED_CHARS_MAX) + "\"";
    }
}
