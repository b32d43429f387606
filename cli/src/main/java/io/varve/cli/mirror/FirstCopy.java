// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import io.varve.cli.Units;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.MirrorTopicState;
import java.util.List;
import java.util.Optional;

/** The progress of the topics that have not caught up yet. Stateless. */
final class FirstCopy {
    private FirstCopy() {}

    /** Returns whether waiting longer would copy no further topic. */
    static boolean isOver(MirrorDescription link) {
        return !link.getPauseReason().isEmpty()
                || (link.getSynced()
                        && link.getState().getAgeMs() >= 0
                        && link.getTopicsList().stream().noneMatch(FirstCopy::isCopying));
    }

    static boolean isCopying(MirrorTopicDescription topic) {
        return topic.getState() == MirrorTopicState.MIRROR_TOPIC_STATE_COPYING;
    }

    /** Returns one line for the whole link. */
    static String progress(MirrorDescription link) {
        String error =
                link.getErrorsCount() == 0 ? "" : "; " + link.getErrors(0).getMessage();
        List<MirrorTopicDescription> copying =
                link.getTopicsList().stream().filter(FirstCopy::isCopying).toList();
        if (copying.isEmpty() && link.getSynced() && link.hasState()) {
            String blocker = link.getState().getBlocker();
            return "copying the cluster state" + (blocker.isEmpty() ? "" : "; " + blocker);
        }
        if (copying.isEmpty()) {
            return "listing the source's topics" + error;
        }
        String text = "copying " + copying.size() + " of " + Units.counted(link.getTopicsCount(), "topic");
        if (copying.stream().anyMatch(topic -> topic.getLag() < 0)) {
            return text + ": waiting for the source's offsets" + error;
        }
        long lag = copying.stream().mapToLong(MirrorTopicDescription::getLag).sum();
        long copied = link.getTopicsList().stream()
                .mapToLong(MirrorTopicDescription::getCopied)
                .sum();
        double bytes = copying.stream()
                .mapToDouble(MirrorTopicDescription::getBytesPerSecond)
                .sum();
        double records = copying.stream()
                .mapToDouble(MirrorTopicDescription::getRecordsPerSecond)
                .sum();
        return text + ": " + percent(copied, lag) + ", " + Units.humanBytes(bytes) + "/s"
                + timeLeft(lag, records)
                        .map(time -> ", about " + time + " left")
                        .orElse("") + error;
    }

    static String percent(long copied, long lag) {
        return (lag == 0 ? 100 : Math.min(99, (long) (100.0 * copied / ((double) copied + lag)))) + "%";
    }

    /** Returns empty while nothing is being copied. */
    static Optional<String> timeLeft(long lag, double recordsPerSecond) {
        return lag <= 0 || recordsPerSecond < 1
                ? Optional.empty()
                : Optional.of(Units.span((long) (Math.ceil((double) lag / recordsPerSecond) * 1000)));
    }
}
