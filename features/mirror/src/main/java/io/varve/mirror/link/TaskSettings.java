// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

/**
 * The intervals and limits of a link's task. <i>Immutable.</i>
 *
 * @param syncMillis the pause between two comparisons of topics and configs (X15)
 * @param checkpointMillis the least pause between two checkpoints (X16)
 * @param pollMillis how often a waiting checkpoint reads the local offsets
 * @param storeMillis how often the caught-up and checkpoint times are stored (X13, X16)
 * @param refreshMillis how often unchanged committed offsets are rewritten (X17)
 * @param quietMillis the time between the two checkpoints of a planned promotion (X20)
 * @param maxBatchBytes the smallest node's limit, at which {@code max.message.bytes} is capped
 */
public record TaskSettings(
        long syncMillis,
        long checkpointMillis,
        long pollMillis,
        long storeMillis,
        long refreshMillis,
        long quietMillis,
        int maxBatchBytes) {
    public static TaskSettings of(int maxBatchBytes) {
        return new TaskSettings(10_000, 1_000, 250, 600_000, 86_400_000, 5_000, maxBatchBytes);
    }
}
