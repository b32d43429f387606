// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.stream;

import java.util.List;

/** Selects the next voter to try, with backoff. <i>Confined to the follower's loop.</i> */
final class VoterRound {

    private final FollowerSettings settings;
    private List<Integer> voters;
    private int position;
    private int failures; // since the last progress

    VoterRound(List<Integer> voters, FollowerSettings settings) {
        this.settings = settings;
        this.voters = checked(voters);
    }

    private static List<Integer> checked(List<Integer> voters) {
        if (voters.isEmpty()) {
            throw new IllegalArgumentException("the list of voters is empty");
        }
        return List.copyOf(voters);
    }

    int voter() {
        return voters.get(position);
    }

    int size() {
        return voters.size();
    }

    /** Replaces the voters, and returns whether the current one is still among them. */
    boolean replace(List<Integer> next) {
        int now = voter();
        voters = checked(next);
        position = Math.max(0, voters.indexOf(now));
        return voters.contains(now);
    }

    void progress() {
        failures = 0;
    }

    /** Advances to the next voter after a failure, and returns the delay before trying it. */
    long nextAfterNanos() {
        position = (position + 1) % voters.size();
        failures++;
        if (failures % voters.size() != 0) {
            return 0;
        }
        int rounds = Math.min(failures / voters.size(), 16);
        return Math.min(
                settings.backoff().toNanos() << (rounds - 1),
                settings.maxBackoff().toNanos());
    }
}
