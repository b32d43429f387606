// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.link.Responder;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The members of a shared subscription, and the messages that each has been given. */
final class Group {
    static final class Member {
        final String clientId;
        final Set<Ref> leased = new LinkedHashSet<>();
        long heardMillis;
        long verifyMillis;
        int qos;
        int freeSlots;

        /** The pull that waits for messages. */
        @Nullable
        Responder pull;

        Member(String clientId) {
            this.clientId = clientId;
        }
    }

    final Map<String, Member> members = new LinkedHashMap<>();

    /** The members that have a pull, in the order in which they are served. */
    final Set<Member> waiting = new LinkedHashSet<>();

    /** M9: the log's ends when the group was loaded. */
    final Offsets liveFrom = new Offsets();

    /** The joins that wait for the group's creation; null once it exists. */
    @Nullable
    List<Runnable> creating;

    Group(List<String> clientIds) {
        clientIds.forEach(id -> members.put(id, new Member(id)));
    }

    Stream<Ref> leased() {
        return members.values().stream().flatMap(member -> member.leased.stream());
    }
}
