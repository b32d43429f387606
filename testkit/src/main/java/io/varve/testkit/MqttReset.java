// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import io.varve.client.Admin;
import io.varve.client.AdminMqtt;
import io.varve.client.ItemResult;
import io.varve.client.Listed;
import io.varve.client.MqttRetainedMessage;
import io.varve.client.MqttRoute;
import io.varve.client.MqttSession;
import io.varve.client.NewTopic;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;

/** Removes what a test has done over MQTT. <i>Stateless.</i> */
final class MqttReset {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration PAUSE = Duration.ofMillis(50);
    private static final int NAMES_PER_CALL = 1000;

    private MqttReset() {}

    static boolean exists(AdminMqtt mqtt) {
        return !mqtt.listRoutes().join().isEmpty()
                || !mqtt.describeShards().join().isEmpty();
    }

    /** Removes the routes first, so that the wills of the deleted sessions are not stored. */
    static void delete(AdminMqtt mqtt) {
        mqtt.listRoutes()
                .join()
                .forEach(route -> mqtt.removeRoute(route.filter()).join());
        deleteAll(() -> mqtt.listSessions(""), MqttSession::clientId, mqtt::deleteSessions);
        deleteAll(() -> mqtt.listRetained(""), MqttRetainedMessage::topic, mqtt::deleteRetained);
    }

    /** A cluster creates the default topic and route by itself only once. */
    static void restoreDefaultRoute(Admin admin) {
        if (admin.listTopics().join().stream().noneMatch(topic -> topic.name().equals("mqtt"))) {
            admin.createTopic(NewTopic.of("mqtt", 6)).join();
        }
        admin.mqtt().forceRoute("#", "mqtt", MqttRoute.Direction.BOTH).join();
    }

    /** Repeats until a complete listing is empty, because the shards of a restarted node may still be loading. */
    private static <T> void deleteAll(
            Supplier<CompletableFuture<Listed<T>>> list,
            Function<T, String> name,
            Function<List<String>, CompletableFuture<List<ItemResult<String>>>> delete) {
        long start = System.nanoTime();
        while (true) {
            Listed<T> listed = list.get().join();
            List<String> names =
                    listed.found().stream().limit(NAMES_PER_CALL).map(name).toList();
            if (names.isEmpty() && listed.errors().isEmpty()) {
                return;
            }
            if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                throw names.isEmpty()
                        ? listed.errors().get(0)
                        : new IllegalStateException("the MQTT state of '" + names.get(0) + "' still exists after "
                                + TIMEOUT.toSeconds() + " s: close the test's MQTT clients first");
            }
            if (!names.isEmpty()) {
                delete.apply(names).join();
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }
    }
}
